using K8sConsul.Go;
using K8sConsul.Loops;
using K8sConsul.Outside;
using K8sConsul.TemplateRunner.Configuration;
using K8sConsul.Timing;
using K8sConsul.Vault;
using Microsoft.Extensions.Logging;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>
/// The client for Vault, and the task that keeps its token valid. It outlives a reload that leaves its settings unchanged, because a
/// wrapped token can be unwrapped only once.
/// </summary>
internal sealed partial class VaultSession : IAsyncDisposable
{
    /// <summary>A new token in the file must be noticed before the old one expires, which revokes its leases.</summary>
    private static readonly TimeSpan TokenFileInterval = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _stop = new();
    private readonly ChangeSignal _tokenReplaced = new();
    private readonly VaultOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly VaultClient? _client;
    private readonly string _addressError = string.Empty;
    private readonly Task _keepingToken = Task.CompletedTask;

    private int _tokenGeneration = 1;

    /// <summary>The result of the previous check. Only <see cref="OnTokenChecked"/> uses it.</summary>
    private VaultTokenStatus _lastStatus = new(Failure: null, EndsAt: null, Generation: 1);

    /// <summary>The last warning about the token, so that each is logged once. Only <see cref="OnTokenChecked"/> uses it.</summary>
    private string _tokenWarning = string.Empty;

    public VaultSession(VaultConnectionConfig config, TimeProvider time, ILogger logger)
    {
        Config = config;
        _options = OptionsOf(config);
        _time = time;
        _logger = logger;
        try
        {
            _client = new VaultClient(_options, CredentialsOf(config), time);
            var loop = new Loop("Vault token", stop => Client.KeepTokenAsync(OnTokenChecked, stop));
            _keepingToken = LoopOwner.Standalone(logger, time).RunAsync(loop, _stop.Token);
        }
        catch (VaultException invalid)
        {
            // The address may come from an environment that is meant for other programs. Only templates that use Vault fail.
            _addressError = invalid.Message;
            LogProblem(logger, invalid.Message);
        }
    }

    public VaultConnectionConfig Config { get; }

    /// <exception cref="VaultException">The address is invalid.</exception>
    public VaultClient Client => _client ?? throw new VaultException(_addressError);

    /// <summary>Grows when the token is replaced or lapses. Vault revokes the leases of a token when that token ends.</summary>
    public int TokenGeneration => Volatile.Read(ref _tokenGeneration);

    /// <summary>Completes when <see cref="TokenGeneration"/> grows next.</summary>
    public Task NextToken => _tokenReplaced.Next;

    /// <summary>Renews a token that a template has created. Every token may renew itself, while ours may lack the right.</summary>
    public async Task<VaultResponse> RenewTokenAsync(string token, CancellationToken cancellationToken)
    {
        using var client = new VaultClient(_options, VaultCredentials.Token(token), _time);
        var renewal = new VaultRequest(HttpMethod.Put, "auth/token/renew-self") { Body = [], IsRepeatable = true };
        return await client.SendAsync(renewal, cancellationToken).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _keepingToken.ConfigureAwait(false);
        _client?.Dispose();
        _stop.Dispose();
    }

    private static VaultOptions OptionsOf(VaultConnectionConfig config)
    {
        var options = new VaultOptions
        {
            Address = config.Address,
            Namespace = config.Namespace,
            UserAgent = config.UserAgent,
            RenewToken = config.RenewToken,
            Proxy = new EnvironmentProxy(Environment.GetEnvironmentVariable),
            Tls = new VaultTlsOptions
            {
                CaPem = config.Ssl.CaCertBytes,
                CaFile = config.Ssl.CaCert,
                CaPath = config.Ssl.CaPath,
                CertFile = config.Ssl.Cert,
                KeyFile = config.Ssl.Key,
                ServerName = config.Ssl.ServerName,
                SkipVerify = !config.Ssl.Verify,
            },
        };
        return config.TokenFile.Length > 0 ? options with { TokenCheckInterval = TokenFileInterval } : options;
    }

    private static VaultCredentials CredentialsOf(VaultConnectionConfig config) => config switch
    {
        { TokenFile.Length: > 0 } => VaultCredentials.TokenFile(config.TokenFile, config.UnwrapToken),
        { Token.IsEmpty: false } => VaultCredentials.Token(config.Token.Value, config.UnwrapToken),
        { KubernetesRole.Length: 0 } => VaultCredentials.None,
        { ServiceAccountToken.IsEmpty: false } =>
            VaultCredentials.Jwt(config.KubernetesMountPath, config.KubernetesRole, config.ServiceAccountToken.Value),
        _ => VaultCredentials.JwtFile(config.KubernetesMountPath, config.KubernetesRole, config.ServiceAccountTokenFile),
    };

    private void OnTokenChecked(VaultTokenStatus status)
    {
        if (status.Generation > _lastStatus.Generation || (status.HasLapsed && !_lastStatus.HasLapsed))
        {
            Interlocked.Increment(ref _tokenGeneration);
            _tokenReplaced.Set();
        }

        _lastStatus = status with { Generation = Math.Max(status.Generation, _lastStatus.Generation) };

        // Another program replaces the token in a file before it expires.
        bool willExpire = status.EndsAt is not null && Config.TokenFile.Length == 0;
        string warning = status.Failure?.Message ?? (willExpire ? "the token is not renewed" : string.Empty);
        if (warning.Length > 0 && warning != _tokenWarning)
        {
            LogProblem(_logger, status.EndsAt is { } end ? $"{warning}, and expires in {Remaining(end)}" : warning);
        }

        _tokenWarning = warning;
    }

    private string Remaining(DateTimeOffset end) => GoDuration.Format(TimeSpan.FromSeconds((long)(end - _time.GetUtcNow()).TotalSeconds));

    [LoggerMessage(8891, LogLevel.Warning, "(vault) {Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);
}
