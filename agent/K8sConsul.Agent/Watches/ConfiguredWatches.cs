using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Watches;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Posix;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Watches;

/// <summary>Runs the watches of the configuration. They ask the agent's own HTTP API, as any client would.</summary>
internal sealed partial class ConfiguredWatches(
    Func<RuntimeConfig> config, JobBoard jobs, LoopOwner loops, TimeProvider time, ILogger logger) : IAgentPart
{
    private readonly ILogger _logger = logger;
    private readonly CancellationTokenSource _stopping = new();

    // A reload may come while the agent stops.
    private readonly Lock _gate = new();

    /// <summary>Those of former configurations among them, until their last handler has ended.</summary>
    private readonly List<Task> _running = [];

    /// <summary>Ends the watches of the configuration in force.</summary>
    /// <remarks>Never disposed: it has no timer, and a reload may cancel it while the agent stops.</remarks>
    private CancellationTokenSource _replaced = new();

    public string Name => "watches";

    public Task StartAsync(CancellationToken cancellationToken)
    {
        Reload();
        return Task.CompletedTask;
    }

    /// <summary>Ends all watches and begins anew with the configuration in force, as 1.8.7 does: every handler is told again.</summary>
    public void Reload()
    {
        lock (_gate)
        {
            _replaced.Cancel();
            _replaced = new CancellationTokenSource();
            _running.RemoveAll(static watch => watch.IsCompleted);
            if (!_stopping.IsCancellationRequested)
            {
                CancellationToken replaced = _replaced.Token;
                jobs.Retain(JobKinds.Watch, []);
                jobs.Retain(JobKinds.WatchProgram, []);
                foreach ((int index, WatchDefinition watch) in WatchDefinition.ReadAll(config()).Index())
                {
                    var trouble = new WatchTrouble(time);
                    string subject = $"watch {index + 1} ({watch.Query.Type})";
                    jobs.Probe(JobKinds.Watch, () => trouble.Error, subject);
                    IWatchHandler handler = HandlerOf(watch, subject);
                    Job calls = jobs.Job(JobKinds.WatchHandler, subject);
                    var loop = new Loop(subject, stop => FollowAsync(watch, handler, trouble, calls, stop)) { MayFinish = true };
                    _running.Add(Task.Run(() => loops.RunAsync(loop, replaced), CancellationToken.None));
                }
            }
        }
    }

    public async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task[] running;
        lock (_gate)
        {
            _replaced.Cancel();
            running = [.. _running];
        }

        await Task.WhenAll(running).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private async Task FollowAsync(
        WatchDefinition definition, IWatchHandler handler, WatchTrouble trouble, Job calls, CancellationToken replaced)
    {
        ConsulClientOptions options = OwnApi.Options(config()) with { Token = definition.Token, Datacenter = definition.Datacenter };
        using ConsulClient? client = ConsulClient.TryCreate(options, out string error);
        if (client is null)
        {
            LogNotRun(error);
            trouble.Failed(error, pause: null);
            return;
        }

        var watch = new Watch(definition.Query, new PatientClient(client, time), time);
        try
        {
            await foreach (WatchChange change in watch.ChangesAsync(NoteFailure, replaced).ConfigureAwait(false))
            {
                trouble.Succeeded();
                if (change.IsShortened)
                {
                    LogShortened(WatchChange.ShortenedWarning, definition.Query.Type);
                }

                byte[] json = [.. definition.Query.ToJson(change.Answer, pretty: false), (byte)'\n'];

                // The watch misses changes while its handler runs. The handler's failures are counted from the log.
                using JobWork work = calls.Begin();
                if (!await handler.TellAsync(change.Index, json, _stopping.Token).ConfigureAwait(false))
                {
                    watch.NoteHandlerFailure();
                }
            }
        }
        catch (OperationCanceledException) when (replaced.IsCancellationRequested || _stopping.IsCancellationRequested)
        {
            // Another configuration has come, or the agent ends.
        }

        void NoteFailure(Exception failure, TimeSpan pause)
        {
            LogErrored(definition.Query.Type, failure.Message, GoDuration.Format(pause));
            trouble.Failed(failure.Message, pause);
        }
    }

    private IWatchHandler HandlerOf(WatchDefinition definition, string subject)
    {
        if (definition.Http is { } http)
        {
            return new HttpWatchHandler(http, time, _logger);
        }

        Job start = jobs.Job(JobKinds.WatchProgram, subject);
        if (definition.Script.Length == 0)
        {
            return new ScriptWatchHandler(definition.Arguments, start, _logger);
        }

        LogOldKey();
        string? shell = Environment.GetEnvironmentVariable("SHELL");
        return new ScriptWatchHandler(SpawnRequest.ShellArguments(shell, definition.Script), start, _logger);
    }

    [LoggerMessage(LogEvents.WatchNotRun, LogLevel.Error, "Failed to run watch: error=\"{Error}\"")]
    private partial void LogNotRun(string error);

    [LoggerMessage(LogEvents.WatchReadFailed, LogLevel.Error, "Watch errored: type={Type} error=\"{Error}\" retry={Pause}")]
    private partial void LogErrored(string type, string error, string pause);

    [LoggerMessage(6407, LogLevel.Warning, "The 'handler' field in watches has been deprecated and replaced with the 'args' field")]
    private partial void LogOldKey();

    [LoggerMessage(6408, LogLevel.Warning, "Watch: {Warning}: type={Type}")]
    private partial void LogShortened(string warning, string type);
}
