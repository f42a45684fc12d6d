using System.Globalization;
using K8sConsul.Server.Modules;
using K8sConsul.State.Watching;
using K8sConsul.Timing;
using K8sConsul.Vault;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>A leader duty: keeps the CA's token alive, and reports when Vault does not accept it or refuses to sign.</summary>
/// <remarks>Without this, a lapsed token would show only days later, when leaves expire.</remarks>
internal sealed partial class VaultMonitor(ServerContext server, CaStateCache states, VaultClients clients)
{
    /// <summary>Long enough to cover a weekend.</summary>
    private static readonly TimeSpan ExpiryNotice = TimeSpan.FromDays(3);

    private readonly ILogger _logger = server.Loggers.CreateLogger<VaultMonitor>();

    /// <summary>Keeps a late result for earlier settings, or from an earlier term, from being stored after the reset.</summary>
    private readonly Lock _lock = new();

    private volatile string? _problem;
    private volatile string? _signingProblem;
    private volatile VaultSettings? _watched;

    /// <summary>Whether this server is the leader of a CA that uses Vault.</summary>
    public bool IsWatching => _watched is not null;

    /// <summary>Why the token does not work or will soon stop working, or why Vault refused the last leaf. Null if all is well.</summary>
    public string? Problem => _problem ?? _signingProblem;

    /// <param name="settings">Those of the request. The result counts only if they are the stored ones.</param>
    /// <param name="refusal">Null if Vault has signed a leaf.</param>
    public void ReportSigning(VaultSettings settings, VaultException? refusal)
    {
        string? problem = refusal is null ? null : "Vault refuses to sign for the CA: " + refusal.Message;
        lock (_lock)
        {
            if (settings != _watched || problem == _signingProblem)
            {
                return;
            }

            _signingProblem = problem;
        }

        if (problem is null)
        {
            LogSignsAgain();
        }
        else
        {
            LogProblem(LogLevel.Error, problem);
        }
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            VaultSettings? settings = StoredSettings();
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            Watch(settings);
            Task keeping = settings is null
                ? Task.Delay(Timeout.InfiniteTimeSpan, server.Time, stop.Token)
                : clients.For(settings).KeepTokenAsync(Report, stop.Token);
            Task changed = WaitForOtherSettingsAsync(settings, stop.Token);
            Task first = await FirstTask.WaitAsync([keeping, changed], CancellationToken.None).ConfigureAwait(false);
            await stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(keeping, changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Watch(settings: null);
            _problem = null;
            await first.ConfigureAwait(false);
        }
    }

    private void Watch(VaultSettings? settings)
    {
        lock (_lock)
        {
            _watched = settings;
            _signingProblem = null;
        }
    }

    /// <returns>Null unless the CA uses Vault. <see cref="CaManager"/> reports invalid settings.</returns>
    private VaultSettings? StoredSettings() =>
        states.Current is { UsesVault: true, Settings.Vault: var settings } && clients.FindError(settings) is null ? settings : null;

    private async Task WaitForOtherSettingsAsync(VaultSettings? known, CancellationToken cancellationToken)
    {
        while (true)
        {
            using var watches = new WatchSet();
            _ = server.Store.Current.CaIndex(watches);
            if (StoredSettings() != known)
            {
                return;
            }

            await watches.Signalled.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Logs only changes, so that a long outage does not fill the log.</summary>
    private void Report(VaultTokenStatus status)
    {
        string? problem = status switch
        {
            { Failure: { IsForbidden: true } refused } => "the CA's Vault token has expired or was revoked: " + refused.Message,
            { Failure: { } failure } => "the CA cannot use Vault: " + failure.Message,
            { EndsAt: { } end } when end - server.Time.GetUtcNow() < ExpiryNotice =>
                string.Create(CultureInfo.InvariantCulture, $"the CA's Vault token cannot be renewed, and expires at {end:u}"),
            _ => null,
        };
        if (problem == _problem)
        {
            return;
        }

        _problem = problem;
        if (problem is null)
        {
            LogRecovered();
        }
        else
        {
            LogProblem(status.Failure is null ? LogLevel.Warning : LogLevel.Error, problem);
        }
    }

    [LoggerMessage(EventId = 1175, Message = "{Problem}")]
    private partial void LogProblem(LogLevel level, string problem);

    [LoggerMessage(1176, LogLevel.Information, "Vault accepts the CA's token again")]
    private partial void LogRecovered();

    [LoggerMessage(1177, LogLevel.Information, "Vault signs for the CA again")]
    private partial void LogSignsAgain();
}
