using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Tls;
using K8sConsul.Logging;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Cli.Commands.Agent;

/// <summary>Reads the configuration again and hands the process what may change. SIGHUP and the HTTP API both come here.</summary>
/// <param name="started">The accepted configuration that the agent starts with.</param>
internal sealed class AgentReloader(
    ConfigSources sources, ConfigOutcome started, Func<string, string?> environment, LogHub log, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    // Two reloads at a time could apply the older files last; the later one waits.
    private readonly SemaphoreSlim _one = new(1);
    private readonly LongWork _disk = new();
    private readonly ILogger _logger = log.CreateLogger(LogNames.Agent);
    private readonly ConfigWatcher? _watcher = started.Config!.AutoReload ? new ConfigWatcher(sources.Inputs, started.Config.Tls) : null;

    /// <summary>Also of a reload that failed: the certificate that it lacked may appear later.</summary>
    private volatile TlsConfig _watchedTls = started.Config!.Tls;
    private volatile string[] _warnings = [];

    /// <inheritdoc cref="AgentSetup.ReloadWarnings"/>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Set once the process is made, which needs this object to be made itself.</summary>
    public IAgentProcess? Process { get; set; }

    /// <summary>Reloads whenever files change, until it is stopped. Completes at once without <c>auto_reload_config</c>.</summary>
    public async Task WatchAsync(CancellationToken stop)
    {
        if (_watcher is null)
        {
            return;
        }

        using var timer = new PeriodicTimer(PollInterval, time);
        await using CancellationTokenRegistration stopping = stop.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            if (await _disk.QueueAsync(() => _watcher.Poll(_watchedTls), CancellationToken.None))
            {
                _logger.AutoReloading();
                if (await ReloadAsync(CancellationToken.None) is { } error)
                {
                    _logger.ReloadFailed(error);
                }
            }
        }
    }

    /// <summary>Null, or what is wrong; the agent then runs on as before.</summary>
    public async Task<string?> ReloadAsync(CancellationToken stop)
    {
        await _one.WaitAsync(stop);
        try
        {
            ConfigOutcome outcome = await _disk.QueueAsync(() => sources.Loader.Load(sources.Inputs), stop);
            if (outcome.Config is null)
            {
                return outcome.Error;
            }

            foreach (string warning in outcome.Warnings)
            {
                _logger.ConfigWarning(warning);
            }

            _watchedTls = outcome.Config.Tls;
            var plan = ReloadPlan.Between(started, outcome);

            // It reads certificates, and changes the files of registrations.
            await _disk.QueueAsync(() => Process!.ReloadAsync(plan, stop), stop).Unwrap();
            string? obstacle = plan.RestartKeys.Count == 0 ? null : await _disk.QueueAsync(() => FindStartError(outcome), stop);
            NoteUnapplied(outcome, plan, obstacle);
            foreach (string warning in await CertificateSelfTest.RunAsync(plan.Config.Tls, time))
            {
                _logger.ConfigWarning(warning);
            }

            return null;
        }
        catch (AgentFailedException failed)
        {
            return failed.Message;
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>A mistake in a key that waits for a restart does not fail the reload, but the restart would fail.</summary>
    private string? FindStartError(ConfigOutcome outcome) => Preparation.FindStartError(outcome, environment);

    /// <summary>The caller of the reload is also told the warnings that the start did not have. The log has those already.</summary>
    /// <param name="obstacle">Why a restart would fail, or null.</param>
    private void NoteUnapplied(ConfigOutcome outcome, ReloadPlan plan, string? obstacle)
    {
        string[] warnings = [.. outcome.Warnings.Except(started.Warnings, StringComparer.Ordinal)];
        if (plan.RestartKeys is [_, ..] keys)
        {
            string warning = $"These changed settings are not applied until the agent restarts: {string.Join(", ", keys)}."
                + (obstacle is null ? string.Empty : $" A restart would fail: {obstacle}");
            _logger.ConfigWarning(warning);
            warnings = [warning, .. warnings];
        }

        _warnings = warnings;
    }
}
