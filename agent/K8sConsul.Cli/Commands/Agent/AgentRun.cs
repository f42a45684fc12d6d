using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Agent.Logging;
using K8sConsul.Agent.Tls;
using K8sConsul.Cli.Memory;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Cli.Commands.Agent;

/// <summary>The life of one agent, from its start to the exit code: signals decide, the process does.</summary>
internal sealed class AgentRun
{
    /// <summary>A cluster that has not heard the good-bye by then will find out by itself.</summary>
    private static readonly TimeSpan _leaveTimeout = TimeSpan.FromSeconds(15);

    /// <summary>A shutdown that takes longer hangs. To exit without it loses no data, as a crash loses none.</summary>
    private static readonly TimeSpan _shutdownTimeout = TimeSpan.FromSeconds(10);

    private readonly RuntimeConfig _config;
    private readonly IAgentProcess _process;
    private readonly AgentReloader _reloader;
    private readonly AgentLog _log;
    private readonly IAgentSignals _signals;
    private readonly Terminal _terminal;
    private readonly ILogger _logger;
    private readonly PidFile _pidFile;
    private readonly ServiceManager _manager;
    private readonly WakeSignal _hangups = new();

    /// <summary>The start, and later the reloads and other loops. A shutdown waits for them first.</summary>
    private Task _unfinished = Task.CompletedTask;
    private bool _wasAskedToStop;

    // Made at its first use, and owned by the log.
    private StreamSink? _errorOutput;

    public AgentRun(
        RuntimeConfig config, IAgentProcess process, AgentReloader reloader, AgentLog log, IAgentSignals signals, Terminal terminal)
    {
        _config = config;
        _process = process;
        _reloader = reloader;
        _log = log;
        _signals = signals;
        _terminal = terminal;
        _logger = log.Hub.CreateLogger(LogNames.Agent);
        _pidFile = new PidFile(config.Identity.PidFile);
        _manager = new ServiceManager(terminal.Environment(ServiceManager.Variable));
    }

    /// <summary>Ends with the exit code, when nothing of the agent runs any more or its shutdown has been given up.</summary>
    public async Task<int> RunAsync(IReadOnlyList<string> warnings)
    {
        if (!_config.Log.Json)
        {
            _log.Output.WriteRaw(StartupBanner.Starting);
            _log.Output.WriteRaw(StartupBanner.Describe(_config, Contracts.ConsulVersion.Number, _process.NodeId));
            _log.Output.WriteRaw(StartupBanner.LogFollows);
        }

        _log.Output.Open();
        using MemoryLimitWatch? limit = MemoryLimitWatch.StartForProcess(_logger, TimeProvider.System);
        foreach (string warning in warnings.Concat(await CertificateSelfTest.RunAsync(_config.Tls, _terminal.Clock)))
        {
            _logger.ConfigWarning(warning);
        }

        int code = ExitCode.Failure;
        if (await TryStartAsync())
        {
            if (!_config.Log.Json)
            {
                _log.Output.WriteRaw(StartupBanner.Running);
            }

            WarnIfUntold(_manager.TryTellReady());

            // The start leaves garbage that an idle agent would keep for hours: it allocates too little for a collection to come.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive);
            using var stopWatching = new CancellationTokenSource();
            Loop[] loops =
            [
                new("configuration watch", _reloader.WatchAsync) { MayFinish = true },
                new("memory pressure", _process.WatchMemoryAsync),
                new("heap trimmer", _process.TrimHeapAsync) { MayFinish = true },
            ];
            Task watching = _process.Loops.RunAsync(loops, stopWatching.Token);
            Task reloading = ReloadOnHangupsAsync(stopWatching.Token);
            code = await ServeAsync(reloading);
            await stopWatching.CancelAsync();
            _unfinished = Task.WhenAll(watching, reloading);
        }

        WarnIfUntold(_manager.TryTellStopping());
        if (!await TryShutDownAsync())
        {
            code = ExitCode.Failure;
        }

        _logger.Exiting(code);
        return code;
    }

    /// <returns>False if the timeout or a second signal came first.</returns>
    private async Task<bool> TryShutDownAsync()
    {
        using var waiting = new CancellationTokenSource();
        Task timeout = Task.Delay(_shutdownTimeout, _terminal.Clock, waiting.Token);
        Task<AgentSignal> signal = SecondStopSignalAsync(waiting.Token);
        Task shutdown = Task.Run(ShutDownAsync, CancellationToken.None);
        Task first = await FirstTask.WaitAsync([shutdown, signal, timeout], CancellationToken.None);
        await waiting.CancelAsync();
        if (first == shutdown)
        {
            await shutdown;
            return true;
        }

        if (first == signal)
        {
            _logger.CaughtSecond(NameOf(await signal));
        }
        else
        {
            _logger.ShutdownTimedOut();
        }

        return false;
    }

    /// <summary>The first one does not count: a service manager may send it after <c>consul leave</c> has begun the shutdown.</summary>
    private async Task<AgentSignal> SecondStopSignalAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            AgentSignal arrived = await _signals.Arrived.ReadAsync(cancellationToken);
            if (arrived is AgentSignal.Interrupt or AgentSignal.Terminated)
            {
                if (_wasAskedToStop)
                {
                    return arrived;
                }

                _wasAskedToStop = true;
            }
        }
    }

    private async Task ShutDownAsync()
    {
        await _unfinished;

        // Its first steps are synchronous, and may block.
        await LongWork.RunAsync(_process.ShutdownAsync, CancellationToken.None).Unwrap();
        if (_wrotePidFile && await LongWork.RunAsync(_pidFile.TryRemove, CancellationToken.None) is { } failure)
        {
            _logger.PidFileFailed(failure);
        }
    }

    /// <summary>It runs beside the signals, which a reload that hangs must not hold up.</summary>
    private async Task ReloadOnHangupsAsync(CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                await _hangups.WaitAsync(limit: null, _terminal.Clock, cancellationToken);
                if (await _reloader.ReloadAsync(CancellationToken.None) is { } mistake)
                {
                    _logger.ReloadFailed(mistake);
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The agent is stopping.
        }
    }

    private void WarnIfUntold(string? failure)
    {
        if (failure is not null)
        {
            _logger.ManagerNotTold(failure);
        }
    }

    private bool _wrotePidFile;

    private async Task<bool> TryStartAsync()
    {
        if (_pidFile.TryWrite() is { } failure)
        {
            _logger.StartFailed(failure);
            return false;
        }

        _wrotePidFile = true;

        // Never disposed: it has no timer, and a start that hangs still holds its token.
        var stop = new CancellationTokenSource();
        Task<bool> starting = StartAsync(stop.Token);

        // A signal to end counts during the start too; a reload then means nothing, as nothing is loaded yet.
        while (!_wasAskedToStop && !starting.IsCompleted)
        {
            Task<bool> signal = _signals.Arrived.WaitToReadAsync(stop.Token).AsTask();
            await FirstTask.WaitAsync([starting, signal], CancellationToken.None);
            if (signal.IsCompletedSuccessfully && !starting.IsCompleted
                && _signals.Arrived.TryRead(out AgentSignal arrived)
                && arrived is AgentSignal.Interrupt or AgentSignal.Terminated)
            {
                _wasAskedToStop = true;
                _logger.Caught(NameOf(arrived));
            }
        }

        await stop.CancelAsync();
        _unfinished = starting;

        // Not "has it started by now": a start that is done just after the signal would let the agent run on.
        return !_wasAskedToStop && await starting;
    }

    private async Task<bool> StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            // Its first steps read the data directory.
            await LongWork.RunAsync(() => _process.StartAsync(cancellationToken), CancellationToken.None).Unwrap();
            return true;
        }
        catch (AgentFailedException failed)
        {
            _logger.StartFailed(failed.Message);
            return false;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Until a signal or the agent itself says that it is over.</summary>
    /// <param name="reloading">It ends meanwhile only by an exception.</param>
    private async Task<int> ServeAsync(Task reloading)
    {
        while (true)
        {
            using var waiting = new CancellationTokenSource();
            Task<AgentSignal> signal = _signals.Arrived.ReadAsync(waiting.Token).AsTask();
            Task first = await FirstTask.WaitAsync([signal, _process.Completed, reloading], CancellationToken.None);
            if (first == reloading)
            {
                await reloading;
            }

            if (first != signal)
            {
                await waiting.CancelAsync();
                return await _process.Completed == AgentEnd.Left ? ExitCode.Success : ExitCode.Failure;
            }

            AgentSignal arrived = await signal;
            switch (arrived)
            {
                case AgentSignal.DumpMetrics:
                    DumpMetrics();
                    break;
                case AgentSignal.Hangup:
                    _logger.Caught(NameOf(arrived));
                    _hangups.Wake();
                    break;
                case AgentSignal.Interrupt:
                    _logger.Caught(NameOf(arrived));
                    return await EndAsync(gracefully: !_config.Leave.SkipOnInterrupt);
                case AgentSignal.Terminated:
                    _logger.Caught(NameOf(arrived));
                    Task? draining = _process.DrainsOnTerminate ? _process.DrainAsync() : null;
                    return await EndAsync(gracefully: draining is not null || _config.Leave.OnTerminate, draining);
                default:
                    throw new System.Diagnostics.UnreachableException();
            }
        }
    }

    private async Task<int> EndAsync(bool gracefully, Task? draining = null)
    {
        _wasAskedToStop = true;
        if (!gracefully)
        {
            _logger.GracefulShutdownDisabled();
            return ExitCode.Failure;
        }

        _logger.ShuttingDownGracefully();
        using var waiting = new CancellationTokenSource();
        Task leaving = draining ?? _process.LeaveAsync();
        Task timeout = Task.Delay(_leaveTimeout, _terminal.Clock, waiting.Token);
        while (true)
        {
            Task<AgentSignal> signal = _signals.Arrived.ReadAsync(waiting.Token).AsTask();
            Task first = await FirstTask.WaitAsync([leaving, signal, timeout], CancellationToken.None);
            if (first == signal && await signal is AgentSignal.DumpMetrics)
            {
                DumpMetrics();
                continue;
            }

            await waiting.CancelAsync();
            if (first == leaving)
            {
                return await FinishLeaveAsync(leaving);
            }

            // The leave goes on by itself; the shutdown ends it.
            _ = leaving.ContinueWith(
                static failed => failed.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            if (first == signal)
            {
                _logger.CaughtSecond(NameOf(await signal));
            }
            else
            {
                _logger.LeaveTimedOut();
            }

            return ExitCode.Failure;
        }
    }

    private async Task<int> FinishLeaveAsync(Task leaving)
    {
        try
        {
            await leaving;
        }
        catch (AgentFailedException failed)
        {
            _logger.LeaveFailed(failed.Message);
            return ExitCode.Failure;
        }

        _logger.GracefulExit();
        return ExitCode.Success;
    }

    /// <summary>In the first ten seconds there is nothing to print yet.</summary>
    private void DumpMetrics()
    {
        if (_process.DescribeMetrics() is { Length: > 0 } metrics)
        {
            if (_errorOutput is null)
            {
                _errorOutput = new StreamSink(_terminal.ErrorOutput);
                _log.Hub.Adopt(_errorOutput);
            }

            _errorOutput.WriteRaw(PrintableText.Lines(metrics) + "\n");
        }
    }

    /// <summary>In Go's words.</summary>
    private static string NameOf(AgentSignal signal)
    {
        return signal switch
        {
            AgentSignal.Hangup => "hangup",
            AgentSignal.Interrupt => "interrupt",
            AgentSignal.Terminated => "terminated",
            AgentSignal.DumpMetrics => "user defined signal 1",
            _ => throw new System.Diagnostics.UnreachableException(),
        };
    }
}
