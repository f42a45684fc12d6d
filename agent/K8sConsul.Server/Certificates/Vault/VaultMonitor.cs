using System.Globalization;
using K8sConsul.Server.Modules;
using K8sConsul.State.Watching;
using K8sConsul.Vault;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>A leader duty: keeps the CA's token alive, and reports when Vault does not accept it.</summary>
/// <remarks>Without this, a lapsed token would show only days later, when leaves expire.</remarks>
internal sealed partial class VaultMonitor(ServerContext server, CaStateCache states, VaultClients clients)
{
    /// <summary>Long enough to cover a weekend.</summary>
    private static readonly TimeSpan ExpiryNotice = TimeSpan.FromDays(3);

    private readonly ILogger _logger = server.Loggers.CreateLogger<VaultMonitor>();

    private volatile string? _problem;
    private volatile bool _isWatching;

    /// <summary>Whether this server is the leader of a CA that uses Vault.</summary>
    public bool IsWatching => _isWatching;

    /// <summary>Why the token does not work, or will soon stop working. Null if it is well, or is not watched.</summary>
    public string? Problem => _problem;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            VaultSettings? settings = StoredSettings();
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            _isWatching = settings is not null;
            Task keeping = settings is null
                ? Task.Delay(Timeout.InfiniteTimeSpan, server.Time, stop.Token)
                : clients.For(settings).KeepTokenAsync(Report, stop.Token);
            Task changed = WaitForOtherSettingsAsync(settings, stop.Token);
            Task first = await Task.WhenAny(keeping, changed).ConfigureAwait(false);
            await stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(keeping, changed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _isWatching = false;
            _problem = null;
            await first.ConfigureAwait(false);
        }
    }

    /// <returns>Null unless the CA uses Vault. <see cref="CaManager"/> reports invalid settings.</returns>
    private VaultSettings? StoredSettings() =>
        states.Current is { UsesVault: true, Settings.Vault: var settings } && settings.FindError() is null ? settings : null;

    private async Task WaitForOtherSettingsAsync(VaultSettings? known, CancellationToken cancellationToken)
    {
        while (true)
        {
            using var watches = new WatchSet();
            server.Store.Current.WatchRestore(watches);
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
}
