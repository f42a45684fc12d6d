using K8sConsul.Api;
using K8sConsul.Outside;
using K8sConsul.Server.Settings;
using K8sConsul.Vault;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>Keeps one client for the stored settings and one for settings that are being tried, so that requests share a login.</summary>
/// <remarks>A replaced client may still serve a request, so it is not disposed. Its idle connections close by themselves.</remarks>
internal sealed class VaultClients(CaStateCache states, MeshOptions mesh, TimeProvider time) : IDisposable
{
    /// <summary>Well below the 30 s that an agent waits for a leaf, so that it gets the reason of a failure.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan TokenCheckInterval = TimeSpan.FromSeconds(5);

    private readonly AllowedAddresses _addresses = new(mesh);
    private readonly Lock _lock = new();
    private Entry? _stored;
    private Entry? _candidate;

    public void Dispose()
    {
        _stored?.Client.Dispose();
        _candidate?.Client.Dispose();
    }

    /// <returns>Null if this server can use the settings.</returns>
    public string? FindError(VaultSettings settings) => settings.FindError() ?? _addresses.FindSocketError(settings);

    /// <exception cref="ApiRefusedException">The settings are invalid, which those of a restored snapshot can be.</exception>
    public VaultClient For(VaultSettings settings)
    {
        if (FindError(settings) is { } error)
        {
            throw CaSettings.Invalid(error);
        }

        VaultSettings login = LoginOf(settings);
        lock (_lock)
        {
            if (_stored?.Login == login)
            {
                return _stored.Client;
            }

            if (_candidate is null || _candidate.Login != login)
            {
                _candidate = new Entry(login, Create(login));
            }

            if (login == LoginOf(states.Current.Settings.Vault))
            {
                _stored = _candidate;
            }

            return _candidate.Client;
        }
    }

    private static VaultSettings LoginOf(VaultSettings settings) => settings with { Root = new(), Intermediate = new() };

    private VaultClient Create(VaultSettings settings)
    {
        var options = new VaultOptions
        {
            Address = settings.Address,
            Namespace = settings.Namespace,
            Tls = settings.Tls,
            Timeout = RequestTimeout,
            TokenCheckInterval = TokenCheckInterval,
            Files = new AllowedFiles(mesh.VaultCredentialDirs, mesh.TlsCaKeyFile),
            Proxy = mesh.VaultUseProxy ? new EnvironmentProxy(Environment.GetEnvironmentVariable) : null,
            CheckActiveServer = target => _addresses.FindRedirectError(settings, target),
        };
        return new VaultClient(options, settings.AuthMethod?.ToCredentials() ?? VaultCredentials.Token(settings.Token), time);
    }

    private sealed record Entry(VaultSettings Login, VaultClient Client);
}
