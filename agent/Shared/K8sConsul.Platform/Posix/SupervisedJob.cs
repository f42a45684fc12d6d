namespace K8sConsul.Posix;

/// <summary>
/// A program with all that it starts: its process group, and descendants that have moved to other groups. Until it is disposed, a
/// <see cref="Watchdog"/> kills it if this process dies. Not thread-safe.
/// </summary>
public sealed class SupervisedJob : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly bool _ownGroup;
    private readonly Watchdog? _watchdog;
    private readonly TimeProvider _time;

    /// <summary>Members seen so far. They stay members when their parent exits.</summary>
    private readonly HashSet<(long Id, string Start)> _known = [];

    private SupervisedJob(SpawnedProgram program, bool ownGroup, Watchdog? watchdog, TimeProvider time)
    {
        (Program, _ownGroup, _watchdog, _time) = (program, ownGroup, watchdog, time);
        watchdog?.Arm(ownGroup ? -program.Pid : program.Pid, time);
    }

    public SpawnedProgram Program { get; }

    /// <exception cref="SpawnException">There is no such program, or it may not be run.</exception>
    public static async Task<SupervisedJob> StartAsync(SpawnRequest request, TimeProvider time)
    {
        // Only the foreground group may read from a terminal. In a group of its own, a job that asks for a password would be stopped.
        bool ownGroup = ProcessEntry.Read(Environment.ProcessId) is not { } self || self.Group != self.TerminalGroup;
        Watchdog? watchdog = Watchdog.TryStart();
        try
        {
            var program = SpawnedProgram.Start(request with { OwnGroup = ownGroup, EndsWithThisProcess = true });
            return new SupervisedJob(program, ownGroup, watchdog, time);
        }
        catch (SpawnException) when (watchdog is not null)
        {
            await watchdog.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Sends SIGTERM to all members, and waits until they have exited.</summary>
    /// <returns>False if some still run after <paramref name="grace"/>.</returns>
    public async Task<bool> TerminateAsync(TimeSpan grace)
    {
        long started = _time.GetTimestamp();
        _ = Signal(Programs.SignalTerminate);
        while (FindMembers().Count > 0 || !Program.Ended.IsCompleted)
        {
            if (_time.GetElapsedTime(started) >= grace)
            {
                return false;
            }

            await Task.Delay(PollInterval, _time).ConfigureAwait(false);
        }

        return true;
    }

    /// <summary>Sends SIGKILL until no member is left that this user may signal.</summary>
    public async Task KillAsync()
    {
        while (Signal(Programs.SignalKill))
        {
            await Task.Delay(PollInterval, _time).ConfigureAwait(false);
        }

        await Program.Ended.ConfigureAwait(false);
    }

    /// <summary>Kills the job unless its program has exited. What that has left in the background keeps running.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!Program.Ended.IsCompleted)
        {
            await KillAsync().ConfigureAwait(false);
        }

        if (_watchdog is not null)
        {
            await _watchdog.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <returns>Whether a live member has received it.</returns>
    private bool Signal(int signal)
    {
        List<ProcessEntry> members = FindMembers();
        if (members.Count == 0)
        {
            // All have exited, or the system does not show them.
            Program.Signal(signal);
        }
        else if (members.Exists(IsInGroup))
        {
            // This also reaches what was forked since the list was read. The ID of a group that has members is not reused.
            _ = Programs.Signal(Program.Pid, signal, toGroup: true);
        }

        bool received = false;
        foreach (ProcessEntry member in members)
        {
            received |= Programs.Signal((int)member.Id, IsInGroup(member) ? 0 : signal, toGroup: false);
        }

        return received;
    }

    private bool IsInGroup(ProcessEntry process) => _ownGroup && process.Group == Program.Pid;

    private List<ProcessEntry> FindMembers()
    {
        List<ProcessEntry> all = ProcessEntry.ReadAll();
        ILookup<long, ProcessEntry> children = all.ToLookup(static process => process.Parent);
        List<ProcessEntry> members = all.FindAll(process => IsInGroup(process)
            || (process.Id == Program.Pid && process.Parent == Environment.ProcessId)
            || _known.Contains((process.Id, process.Start)));
        _known.UnionWith(members.Select(static member => (member.Id, member.Start)));
        for (int i = 0; i < members.Count; i++)
        {
            members.AddRange(children[members[i].Id].Where(child => _known.Add((child.Id, child.Start))));
        }

        return members;
    }
}
