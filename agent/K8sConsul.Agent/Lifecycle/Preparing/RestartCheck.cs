using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Diagnostics.Checks;
using K8sConsul.Agent.Tls;
using K8sConsul.Outcomes;
using K8sConsul.Server.Settings;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Lifecycle.Preparing;

/// <summary>
/// Finds what works only because the agent is running: files that it could not start with, and certificates that only its open
/// connections survive. It reads files only after they have changed.
/// </summary>
/// <param name="sources">Null if the configuration is not from files.</param>
internal sealed class RestartCheck(Func<RuntimeConfig> config, ConfigSources? sources, AgentTls tls, TimeProvider time)
{
    /// <summary>The error itself could quote a secret.</summary>
    private const string InvalidConfiguration = "the configuration files have changed, and are not valid";

    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(5);

    private readonly ConfigWatcher _watcher = new(sources?.Inputs ?? new ConfigInputs(), config().Tls);

    /// <summary>
    /// Null if the files say nothing about this agent's next start. On Kubernetes a changed ConfigMap reaches the running pods, but is
    /// meant for their replacements, which can have other volumes, flags and images.
    /// </summary>
    private readonly ConfigSources? _ownSources = IsMountedByKubelet(sources) ? null : sources;

    private readonly bool _isServer = config().Server.Enabled;

    /// <summary>The certificate of a client agent may be from another CA than those of the servers, which it needs to trust.</summary>
    private readonly bool _hasTrustedItself = tls.FindDistrust(time.GetUtcNow()) is null;

    // Only Poll writes these.
    private TlsConfig? _wantedTls;
    private volatile string? _configurationError;
    private volatile string? _filesError;

    /// <summary>Hangs if the files cannot be read in time.</summary>
    public Job Job { get; init; } = JobBoard.Unread().Job(JobKinds.Configuration);

    private bool MustTrustItself => _isServer || _hasTrustedItself;

    public static bool IsMountedByKubelet(ConfigSources? sources) => sources?.Inputs.Paths.Any(IsMountedByKubelet) == true;

    public void ReportTo(JobBoard jobs)
    {
        jobs.Probe(JobKinds.Configuration, () => _configurationError);
        jobs.Probe(JobKinds.TlsFiles, () => _filesError ?? (MustTrustItself ? tls.FindDistrust(time.GetUtcNow()) : null));

        // The overview of the cluster has the certificates of the servers.
        if (!_isServer)
        {
            jobs.Probe(JobKinds.CertificateExpiry, FindExpiry);
        }
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var disk = new LongWork();
        using var timer = new PeriodicTimer(_pollInterval, time);
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            using JobWork work = Job.Begin();
            await disk.QueueAsync(Poll, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    internal void Poll()
    {
        if (!_watcher.Poll(_wantedTls ?? config().Tls))
        {
            return;
        }

        ConfigOutcome? loaded = _ownSources?.Loader.Load(_ownSources.Inputs);
        _wantedTls = loaded?.Config?.Tls;
        _filesError = FindFilesError(_wantedTls ?? config().Tls);
        if (loaded is not null)
        {
            // Faulty TLS files fail the preparation too, but have a finding of their own.
            bool isValid = loaded.Config is not null && (_filesError is not null || CanPrepare(loaded));
            string error = loaded.FaultyFile is { } file ? $"{file} has changed, and is not valid" : InvalidConfiguration;
            _configurationError = isValid ? null : error;
        }
    }

    /// <summary>The environment has passed at the start, and cannot change.</summary>
    private static bool CanPrepare(ConfigOutcome loaded) => Preparation.FindStartError(loaded, environment: static _ => null) is null;

    /// <summary>The kubelet keeps the files of a ConfigMap or a Secret behind a link of this name.</summary>
    private static bool IsMountedByKubelet(string path) =>
        Directory.Exists(Path.Join(Directory.Exists(path) ? path : Path.GetDirectoryName(path), "..data"));

    private string? FindFilesError(TlsConfig wanted)
    {
        try
        {
            var loaded = new AgentTls(wanted);
            return MustTrustItself ? loaded.FindDistrust(time.GetUtcNow()) : null;
        }
        catch (TlsRefusedException refused)
        {
            return refused.Message;
        }
    }

    private string? FindExpiry()
    {
        DateTimeOffset now = time.GetUtcNow();
        CertificateValidity? first = tls.Validity().FirstOrDefault(one => CertificateCheck.SeverityOf(one, now) == Severity.Degraded);
        return first is null ? null : $"{first.Name} is valid from {Phrases.Time(first.NotBefore)} to {Phrases.Time(first.NotAfter)}";
    }
}
