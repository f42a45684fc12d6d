using System.Globalization;
using System.Runtime.InteropServices;
using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Commands.Locks;

internal sealed class LockCommand : ClientCommand
{
    /// <summary>Of <c>-child-exit-code</c>.</summary>
    private const int ChildFailed = 2;

    private const string KeyName = ".lock";

    /// <summary>A child may clean up that long, which is less than the 15 seconds for which servers keep a lost lock from others.</summary>
    private static readonly TimeSpan KillGrace = TimeSpan.FromSeconds(5);

    /// <summary>What an answer may take: an election is over by then, and a session is still alive.</summary>
    private static readonly TimeSpan AnswerGrace = TimeSpan.FromSeconds(10);

    private readonly Flag<bool> _childExitCode;
    private readonly Flag<long> _limit;
    private readonly Flag<long> _monitorRetry;
    private readonly Flag<string> _name;
    private readonly Flag<bool> _passInput;
    private readonly Flag<bool> _shell;
    private readonly Flag<TimeSpan> _timeout;
    private readonly Flag<TimeSpan> _try;
    private readonly Flag<bool> _verbose;

    public LockCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        _childExitCode = Flags.Bool("child-exit-code", "Exit with 2 if the command fails. By default its exit code is ignored.");
        _limit = Flags.Int(
            "n", "The number of simultaneous holders. Above 1 the lock is a semaphore, and all holders must give the same number.", 1);
        _monitorRetry = Flags.Int(
            "monitor-retry",
            "How many times to retry a failed read of the lock, once a second, before it counts as lost. A higher number "
            + "tolerates longer elections, but detects a lost lock later.",
            3);
        _name = Flags.String("name", "The name of the lock's session. By default it is built from the command and the prefix.");
        _passInput = Flags.Bool("pass-stdin", "Pass standard input to the command.");
        _shell = Flags.Bool("shell", "Run the command with the shell that SHELL names, or /bin/sh.", defaultValue: true);
        _timeout = Flags.Duration("timeout", "How long to wait for the lock, such as \"1s\" or \"3h\". Default: no limit.");
        _try = Flags.Duration("try", "The old name of -timeout.");
        _verbose = Flags.Bool("verbose", "Print each step.");
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.CommandLine;

    protected override string UsageText => """
        Usage: consul lock [options] prefix child...

          Waits for the lock at the prefix, and runs the command while it is held:

              $ consul lock service/backup/lock ./backup.sh

          If the lock is lost or cannot be confirmed, the command and its child
          processes get SIGTERM, and SIGKILL 5 seconds later.

          With -n, the lock is a semaphore with that many slots:

              $ consul lock -n=3 service/index/lock ./index.sh

          The token needs key:write on the prefix and session:write on the node.

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (_limit.Value <= 0)
        {
            return Fail("Lock holder limit must be positive");
        }

        if (arguments.Count < 2)
        {
            return Fail("Key prefix and child command must be specified");
        }

        TimeSpan timeout = _timeout.IsSet ? _timeout.Value : _try.Value;
        if (timeout < TimeSpan.Zero)
        {
            return Fail("Timeout must be positive");
        }

        if (_monitorRetry.Value < 0)
        {
            return Fail("Number for 'monitor-retry' must be >= 0");
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, AgentApi.Self(), "Error querying Consul agent", out _))
        {
            return ExitCode.Failure;
        }

        string prefix = arguments[0].StartsWith('/') ? arguments[0][1..] : arguments[0];
        string[] command = [.. arguments.Skip(1)];
        string name = _name.Value.Length > 0 ? _name.Value : $"Consul lock for '{string.Join(' ', command)}' at '{prefix}'";
        var settings = new LockSettings(name, timeout == TimeSpan.Zero ? null : timeout, _monitorRetry.Value)
        {
            OnRetry = error => Terminal.Error($"Still waiting for the lock after an error: {error}"),
            OnRecovery = () => Terminal.Error("Requests for the lock succeed again"),
        };
        if (SetUp(prefix, settings, new PatientClient(client, Terminal.Clock) { Grace = AnswerGrace }) is not { } wanted)
        {
            return Fail("Lock setup failed: missing prefix");
        }

        using var signals = new StopSignals(PosixSignal.SIGHUP, PosixSignal.SIGQUIT);
        return RunAsync(wanted, command, signals.Token).GetAwaiter().GetResult();
    }

    /// <summary>Null for a semaphore without a prefix.</summary>
    private ConsulLock? SetUp(string prefix, LockSettings settings, PatientClient client)
    {
        string key = prefix.Length == 0 ? KeyName : GoCleanPath.Of($"{prefix}/{KeyName}");
        if (_limit.Value == 1)
        {
            Tell($"Setting up lock at path: {key}");
            return new MutexLock(key, client, settings, Terminal.Clock);
        }

        Tell(string.Create(CultureInfo.InvariantCulture, $"Setting up semaphore (limit {_limit.Value}) at prefix: {prefix}"));
        return prefix.Length == 0 ? null : new SemaphoreLock(key, _limit.Value, client, settings, Terminal.Clock);
    }

    private async Task<int> RunAsync(ConsulLock wanted, string[] command, CancellationToken stop)
    {
        Tell("Attempting lock acquisition");
        try
        {
            if (!await wanted.AcquireAsync(stop).ConfigureAwait(false))
            {
                return Fail("Shutdown triggered or timeout during lock acquisition");
            }
        }
        catch (LockException failure)
        {
            return Fail($"Lock acquisition failed: {failure.Message}");
        }

        bool succeeded = true;
        if (stop.IsCancellationRequested)
        {
            Terminal.Error("Shutdown triggered during lock acquisition");
        }
        else
        {
            succeeded = await WorkAsync(wanted, command, stop).ConfigureAwait(false);
        }

        if (!await TryGiveBackAsync(wanted).ConfigureAwait(false))
        {
            return ExitCode.Failure;
        }

        return succeeded || !_childExitCode.Value ? ExitCode.Success : ChildFailed;
    }

    /// <summary>Runs the child until it ends, the lock is lost, or we are stopped.</summary>
    /// <returns>False when the child has failed by itself.</returns>
    private async Task<bool> WorkAsync(ConsulLock held, string[] command, CancellationToken stop)
    {
        if (await StartAsync(command).ConfigureAwait(false) is not { } job)
        {
            Tell("Child terminated, releasing lock");
            return false;
        }

        SpawnedProgram child = job.Program;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task<string> loss = held.AwaitLossAsync(ended.Token);
        try
        {
            await FirstTask.WaitAsync([child.Ended, loss], CancellationToken.None).ConfigureAwait(false);
            if (child.Ended.IsCompleted)
            {
                // A command that exits may leave a daemon on purpose. One that was killed leaves its unfinished work.
                if ((await child.Ended.ConfigureAwait(false)).Signal != 0)
                {
                    await StopAsync(job).ConfigureAwait(false);
                }

                bool succeeded = await ReportEndAsync(child).ConfigureAwait(false);
                Tell("Child terminated, releasing lock");
                return succeeded;
            }

            if (stop.IsCancellationRequested)
            {
                Tell("Shutdown triggered, killing child");
            }
            else
            {
                if (await loss.ConfigureAwait(false) is { Length: > 0 } reason)
                {
                    Tell($"Lock cannot be watched: {reason}");
                }

                Tell("Lock lost, killing child");
            }

            await StopAsync(job).ConfigureAwait(false);
            await ReportEndAsync(child).ConfigureAwait(false);
            Tell("Child terminated");
            return true;
        }
        finally
        {
            // Whatever happens, nothing runs on without the lock.
            await job.DisposeAsync().ConfigureAwait(false);
            await ended.CancelAsync().ConfigureAwait(false);
            await ((Task)loss).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task<SupervisedJob?> StartAsync(string[] command)
    {
        Tell("Starting handler");
        if (_passInput.Value)
        {
            Tell("Stdin passed to handler process");
        }

        try
        {
            SpawnRequest request = HandlerProgram.Request(command, _shell.Value, Terminal, "CONSUL_LOCK_HELD", "true");
            return await SupervisedJob.StartAsync(request with { EmptyInput = !_passInput.Value }, Terminal.Clock).ConfigureAwait(false);
        }
        catch (SpawnException failure)
        {
            Terminal.Error($"Error starting handler: {failure.Message}");
            return null;
        }
    }

    private async Task StopAsync(SupervisedJob job)
    {
        Tell(string.Create(CultureInfo.InvariantCulture, $"Terminating child pid {job.Program.Pid}"));
        if (!await job.TerminateAsync(KillGrace).ConfigureAwait(false))
        {
            Tell($"Child did not exit after grace period of {GoDuration.Format(KillGrace)}");
            Tell(string.Create(CultureInfo.InvariantCulture, $"Killing child pid {job.Program.Pid}"));
            await job.KillAsync().ConfigureAwait(false);
        }
    }

    private async Task<bool> ReportEndAsync(SpawnedProgram child)
    {
        ExitStatus status = await child.Ended.ConfigureAwait(false);
        if (!status.IsSuccess)
        {
            Terminal.Error($"Error running handler: {status}");
        }

        return status.IsSuccess;
    }

    private async Task<bool> TryGiveBackAsync(ConsulLock held)
    {
        try
        {
            await held.ReleaseAsync().ConfigureAwait(false);
        }
        catch (LockException failure)
        {
            Terminal.Error($"Lock release failed: {failure.Message}");
            return false;
        }

        try
        {
            Tell(await held.TryRemoveAsync().ConfigureAwait(false) ? "Cleanup succeeded" : "Cleanup aborted, lock in use");
            return true;
        }
        catch (LockException failure)
        {
            Terminal.Error($"Lock cleanup failed: {failure.Message}");
            return false;
        }
    }

    private void Tell(string step)
    {
        if (_verbose.Value)
        {
            Terminal.PrintLine(step);
        }
    }
}
