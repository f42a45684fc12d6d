using System.Collections.Immutable;
using System.Security.Cryptography;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>The current certificates and client CAs of an API gateway's listeners. It reads those that are files again and again.</summary>
/// <remarks>Files that cannot be used, as between the writes of a new certificate and its key, leave the last good pair in place.</remarks>
internal sealed class CertificateStore(ProxyRuntime runtime) : IDisposable
{
    public static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly LongWork _disk = new();
    private CertificateSource[] _sources = [];
    private string[] _authorityFiles = [];
    private ITimer? _timer;
    private volatile Task _polling = Task.CompletedTask;
    private volatile ImmutableDictionary<string, Authority> _authorities = [];
    private volatile ImmutableDictionary<string, ServerCertificate> _current = [];
    private volatile ImmutableDictionary<string, string> _errors = [];

    /// <summary>By name.</summary>
    public IReadOnlyDictionary<string, ServerCertificate> Current => _current;

    /// <summary>Why files cannot be used, by the certificate's name or the CA file's path.</summary>
    public IReadOnlyDictionary<string, string> Errors => _errors;

    /// <summary>The last reload that the timer has begun.</summary>
    public Task Polling => _polling;

    public void Update(IEnumerable<ListenerConfig> listeners)
    {
        lock (_lock)
        {
            VirtualListener[] all = [.. listeners.OfType<ApiListenerConfig>().SelectMany(static port => port.Listeners.Values)];
            _sources = [.. all.SelectMany(static it => it.Certificates).DistinctBy(static source => source.Name, StringComparer.Ordinal)];
            IEnumerable<string> files = all.Select(static listener => listener.ClientValidation?.File ?? string.Empty);
            _authorityFiles = [.. files.Where(static file => file.Length > 0).Distinct(StringComparer.Ordinal)];
            _timer?.Dispose();
            _timer = _authorityFiles.Length > 0 || Array.Exists(_sources, static source => source.CertificateFile.Length > 0)
                ? runtime.Time.CreateTimer(_ => Poll(), state: null, ReloadInterval, ReloadInterval)
                : null;
            Reload();
        }
    }

    /// <summary>The listener's certificates that are loaded, in its order.</summary>
    public ServerCertificate[] UsableBy(VirtualListener listener) =>
        [.. listener.Certificates.Select(it => _current.GetValueOrDefault(it.Name)).OfType<ServerCertificate>()];

    /// <summary>Prefers the certificates that cover the name, and among them the first whose key the client supports.</summary>
    /// <param name="hello">From <see cref="ClientHello.PeekAsync"/>.</param>
    /// <returns>Null if the listener has no certificate.</returns>
    public ServerCertificate? Choose(VirtualListener listener, string serverName, TlsPolicy policy, ReadOnlyMemory<byte> hello)
    {
        ServerCertificate[] usable = UsableBy(listener);
        ServerCertificate[] covering = Array.FindAll(usable, certificate => certificate.Covers(serverName));
        ServerCertificate[] candidates = covering.Length > 0 ? covering : usable;
        return candidates.Length > 1
            ? Array.Find(candidates, certificate => certificate.Key.IsSupportedBy(hello.Span, policy)) ?? candidates[0]
            : candidates.FirstOrDefault();
    }

    public Authority AuthorityOf(ClientValidation validation) =>
        validation.File.Length == 0 ? validation.Given : _authorities.GetValueOrDefault(validation.File, Authority.None);

    public void Dispose() => Update([]);

    /// <summary>A disk that hangs holds one reload, and not one for each tick.</summary>
    private void Poll()
    {
        if (_polling.Exception is { } failure)
        {
            throw new InvalidOperationException("the certificates could not be reloaded", failure);
        }

        if (_polling.IsCompleted)
        {
            _polling = _disk.QueueAsync(Reload, CancellationToken.None);
        }
    }

    /// <summary>A certificate that has expired or is not yet valid is served only if there is no valid one.</summary>
    private Loaded<ServerCertificate> Read(CertificateSource source, ServerCertificate? previous)
    {
        try
        {
            var read = ServerCertificate.Load(
                PemFiles.Read("Certificate", source.CertificateFile, runtime.TlsDirectories),
                PemFiles.Read("PrivateKey", source.PrivateKeyFile, runtime.TlsDirectories),
                previous);
            DateTimeOffset now = runtime.Time.GetUtcNow();
            if (PemFiles.ValidityProblem(read.Context, now) is not { } problem)
            {
                return new(read);
            }

            bool keepsPrevious = previous is not null && PemFiles.ValidityProblem(previous.Context, now) is null;
            return new(keepsPrevious ? previous : read, $"Certificate {source.CertificateFile} {problem}");
        }
        catch (Exception failure) when (failure is IOException or CryptographicException)
        {
            return new(previous, failure.Message);
        }
        catch (Exception failure) when (ItemGuard.CanConfine(failure, CancellationToken.None))
        {
            new ItemGuard(runtime.Logger, "certificate").Report(source.Name, failure);
            return new(previous, $"Certificate {source.CertificateFile} cannot be loaded: {failure.GetType().Name}");
        }
    }

    public void Reload()
    {
        lock (_lock)
        {
            ImmutableDictionary<string, ServerCertificate> next = [];
            ImmutableDictionary<string, string> errors = [];
            foreach (CertificateSource source in _sources)
            {
                (ServerCertificate? certificate, string? problem) = source.CertificateFile.Length == 0
                    ? new Loaded<ServerCertificate>(source.Loaded)
                    : Read(source, _current.GetValueOrDefault(source.Name));
                errors = problem is null ? errors : errors.Add(source.Name, problem);
                next = certificate is null ? next : next.Add(source.Name, certificate);
            }

            ImmutableDictionary<string, Authority> authorities = [];
            foreach (string file in _authorityFiles)
            {
                (Authority? authority, string? problem) = ReadAuthority(file, _authorities.GetValueOrDefault(file));
                errors = problem is null ? errors : errors.SetItem(file, problem);
                authorities = authority is null ? authorities : authorities.Add(file, authority);
            }

            _authorities = authorities;
            Report(next, errors);
            (_current, _errors) = (next, errors);
        }
    }

    private Loaded<Authority> ReadAuthority(string file, Authority? previous)
    {
        try
        {
            IEnumerable<PemSection> sections = PemFiles.Read("ClientCAFile", file, runtime.TlsDirectories).Sections;
            var read = new Authority(string.Join('\n', sections.Where(static it => it.IsCertificate).Select(static it => it.Text)));
            if (read.Equals(previous))
            {
                return new(previous);
            }

            return read.IsUsable ? new(read) : new(previous, $"ClientCAFile {file} has no certificate, or a malformed one");
        }
        catch (IOException failure)
        {
            return new(previous, failure.Message);
        }
    }

    private void Report(ImmutableDictionary<string, ServerCertificate> next, ImmutableDictionary<string, string> errors)
    {
        foreach ((string name, string error) in errors.Except(_errors))
        {
            runtime.Logger.CertificateUnusable(name, error);
        }

        foreach ((string name, ServerCertificate certificate) in next.Except(_current))
        {
            runtime.Logger.CertificateLoaded(name, certificate.Expires);
            runtime.Metrics.ListenerCertificateExpiry.WithLabels(name).Set(certificate.Expires.ToUnixTimeSeconds());
        }

        foreach (string name in _current.Keys.Where(name => !next.ContainsKey(name)))
        {
            runtime.Metrics.ListenerCertificateExpiry.RemoveLabelled(name);
        }
    }
}
