using K8sConsul.TemplateRunner.Configuration;
using K8sConsul.TemplateRunner.Engine;
using K8sConsul.TemplateRunner.Running;
using K8sConsul.TemplateRunner.Secrets;
using K8sConsul.TemplateRunner.Status;
using K8sConsul.TemplateRunner.Writing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.TemplateRunner;

/// <summary>What the command <c>consul template</c> does, once its flags and files are read: <see cref="ConfigReader"/>.</summary>
public sealed partial class ConsulTemplate
{
    private readonly ITemplateEngine _engine;
    private readonly IRunnerSignals _signals;
    private readonly TextWriter _dryOutput;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly int? _childOutput;

    /// <param name="engine">The template language, with its functions.</param>
    /// <param name="signals">Where the signals to this process come from: <see cref="Processes.PosixSignals"/>.</param>
    /// <param name="dryOutput">Takes the texts of a dry run.</param>
    /// <param name="time">The clock.</param>
    /// <param name="logger">State changes, failures, and what is missing. Never data or tokens.</param>
    public ConsulTemplate(ITemplateEngine engine, IRunnerSignals signals, TextWriter dryOutput, TimeProvider time, ILogger logger)
        : this(engine, signals, dryOutput, time, logger, childOutput: null)
    {
    }

    internal ConsulTemplate(
        ITemplateEngine engine, IRunnerSignals signals, TextWriter dryOutput, TimeProvider time, ILogger logger, int? childOutput)
    {
        _engine = engine;
        _signals = signals;
        _dryOutput = dryOutput;
        _time = time;
        _logger = logger;
        _childOutput = childOutput;
    }

    /// <summary>Runs until all is done (<c>-once</c>), the child ends, something fails for good, or a signal says so.</summary>
    /// <param name="config">The first configuration.</param>
    /// <param name="reread">
    /// Reads the configuration again, for the reload signal. When it is refused, or cannot run, the present one goes on.
    /// </param>
    /// <param name="stop">Stops as the kill signal does.</param>
    /// <returns>The exit code: see <see cref="RunnerExit"/>.</returns>
    public async Task<int> RunAsync(RunnerConfig config, Func<ConfigResult> reread, CancellationToken stop)
    {
        if (config.ParseOnly)
        {
            return ParseOnly(config);
        }

        var presence = new Presence(_time, _logger);
        await using (presence.ConfigureAwait(false))
        {
            (Preparation? next, string error) = await PrepareAsync(config, presence).ConfigureAwait(false);
            IReadOnlyList<int> waiting = [];
            int code = RunnerExit.RunFailed;
            VaultSession? vault = null;
            try
            {
                while (next is not null)
                {
                    using Preparation present = next;
                    vault = await FollowAsync(vault, present.Config).ConfigureAwait(false);
                    (RunEnd end, next, waiting) = await RunAsync(present, vault, presence, reread, waiting, stop).ConfigureAwait(false);
                    (code, error) = (end.Code, end.Error);
                }
            }
            finally
            {
                if (vault is not null)
                {
                    await vault.DisposeAsync().ConfigureAwait(false);
                }
            }

            if (error.Length > 0)
            {
                LogFailed(_logger, error);
            }

            return code;
        }
    }

    /// <summary>Keeps the session with Vault if a configuration has the same settings for it, and replaces it otherwise.</summary>
    private async Task<VaultSession?> FollowAsync(VaultSession? session, RunnerConfig config)
    {
        if (session?.Config == config.Vault.Connection)
        {
            return session;
        }

        if (session is not null)
        {
            await session.DisposeAsync().ConfigureAwait(false);
        }

        return config.HasVault ? new VaultSession(config.Vault.Connection, _time, _logger) : null;
    }

    /// <summary>Needs nothing of what the templates will need: neither Consul nor the files of its tokens.</summary>
    private int ParseOnly(RunnerConfig config)
    {
        List<string> warnings = [];
        IReadOnlyList<TemplateUnit>? units = UnitLoader.TryLoad(config, _engine, warnings, out string error);
        Warn(warnings);
        if (units is not null)
        {
            return RunnerExit.Success;
        }

        LogFailed(_logger, error);
        return RunnerExit.RunFailed;
    }

    /// <summary>One configuration.</summary>
    /// <param name="present">The configuration.</param>
    /// <param name="vault">Null without Vault.</param>
    /// <param name="presence">What is shown of the run.</param>
    /// <param name="reread">Reads the next one.</param>
    /// <param name="waiting">Signals that the run before this one did not get to see.</param>
    /// <param name="stop">Stops as the kill signal does.</param>
    /// <returns>How it ended, and what to go on with, null for nothing, with the signals that came meanwhile.</returns>
    private async Task<(RunEnd End, Preparation? Next, IReadOnlyList<int> Waiting)> RunAsync(
        Preparation present, VaultSession? vault, Presence presence, Func<ConfigResult> reread, IReadOnlyList<int> waiting,
        CancellationToken stop)
    {
        RunnerConfig config = present.Config;
        if (stop.IsCancellationRequested)
        {
            return (new RunEnd(RunnerExit.Interrupted), null, []);
        }

        if (config.ParseOnly)
        {
            return (new RunEnd(RunnerExit.Success), null, []);
        }

        if (!config.Dry)
        {
            Leftovers.Remove(config.Templates, _logger);
        }

        ITemplateOutput output = config.Dry ? new DryOutput(_dryOutput) : new FileOutput(new FileWriter(new Owners()));
        var run = new TemplateRun(config, present.Units, present.Client, vault, output, _time, _logger, presence.BeginRun(), _childOutput);
        await using (run.ConfigureAwait(false))
        {
            foreach (int signal in waiting)
            {
                run.Post(signal);
            }

            using var listening = CancellationTokenSource.CreateLinkedTokenSource(stop);
            Task listener = ListenAsync(run, config, listening.Token, stop);
            Preparation? next = null;
            RunEnd end = await run.RunAsync().ConfigureAwait(false);
            while (end.Reload && (next = await PrepareNextAsync(reread, presence).ConfigureAwait(false)) is null)
            {
                // The present configuration goes on.
                end = await run.RunAsync().ConfigureAwait(false);
            }

            await listening.CancelAsync().ConfigureAwait(false);
            await listener.ConfigureAwait(false);
            return (end, next, run.TakeSignals());
        }
    }

    /// <summary>Brings signals to the run. The host's own stop is the kill signal.</summary>
    private async Task ListenAsync(TemplateRun run, RunnerConfig config, CancellationToken listening, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                run.Post(await _signals.NextAsync(listening).ConfigureAwait(false));
            }
        }
        catch (OperationCanceledException) when (listening.IsCancellationRequested)
        {
            if (stop.IsCancellationRequested)
            {
                run.Post(config.KillSignal);
            }
        }
    }

    private async Task<Preparation?> PrepareNextAsync(Func<ConfigResult> reread, Presence presence)
    {
        ConfigResult result = reread();
        Warn(result.Warnings);
        (Preparation? next, string error) = result.Config is null
            ? (null, result.Error)
            : await PrepareAsync(result.Config, presence).ConfigureAwait(false);
        if (next is null)
        {
            LogReloadRefused(_logger, error);
        }
        else
        {
            LogReloaded(_logger);
        }

        return next;
    }

    /// <summary>When something of a configuration cannot be had, nothing has changed.</summary>
    private async Task<(Preparation? Prepared, string Error)> PrepareAsync(RunnerConfig config, Presence presence)
    {
        List<string> warnings = [];
        Preparation? prepared = Preparation.TryMake(config, _engine, warnings, out string error);
        Warn(warnings);
        if (prepared is null)
        {
            return (null, error);
        }

        error = await presence.MoveToAsync(config).ConfigureAwait(false);
        if (error.Length == 0)
        {
            return (prepared, error);
        }

        prepared.Dispose();
        return (null, error);
    }

    private void Warn(IEnumerable<string> warnings)
    {
        foreach (string warning in warnings)
        {
            LogConfigWarning(_logger, warning);
        }
    }

    [LoggerMessage(8881, LogLevel.Error, "(cli) {Error}")]
    private static partial void LogFailed(ILogger logger, string error);

    [LoggerMessage(8882, LogLevel.Warning, "(config) {Warning}")]
    private static partial void LogConfigWarning(ILogger logger, string warning);

    [LoggerMessage(8883, LogLevel.Error, "(config) refused, the present one stays: {Error}")]
    private static partial void LogReloadRefused(ILogger logger, string error);

    [LoggerMessage(8884, LogLevel.Information, "(config) read again")]
    private static partial void LogReloaded(ILogger logger);
}
