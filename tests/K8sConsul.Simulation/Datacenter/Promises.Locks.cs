using System.Globalization;
using K8sConsul.Raft;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;
using static K8sConsul.Simulation.Checking.SimulationViolationException;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>The promise that nobody acquires a key within its lock delay.</summary>
internal sealed partial class Promises
{
    private static readonly TimeSpan _lockDelay = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan _contentionInterval = TimeSpan.FromSeconds(10);

    /// <summary>About the time of a commit, so that the requests of one round meet in the log in every order.</summary>
    private static readonly TimeSpan _contentionSpread = TimeSpan.FromMilliseconds(30);

    /// <summary>By key, when any server first applied the end of its holder's session.</summary>
    private readonly Dictionary<string, TimeSpan> _lockDelays = new(StringComparer.Ordinal);
    private LogIndex _lastChecked;

    private async Task ContendAsync()
    {
        for (int round = 0; ; round++)
        {
            await network.Timeline.SleepAsync(_contentionInterval);
            if (network.Servers.FirstOrDefault(static server => server.IsWell)?.Agent is ServerAgent server)
            {
                network.Timeline.Spawn(ContendAsync(server, round));
            }
        }
    }

    /// <summary>One session acquires a key and ends, while another one tries to acquire that key twice.</summary>
    private async Task ContendAsync(ServerAgent server, int round)
    {
        SessionRecord holder = NewSession(server, 2 * round);
        SessionRecord contender = NewSession(server, (2 * round) + 1);
        await ApplyAsync(server, new SessionCommand(Destroy: false, holder));
        await ApplyAsync(server, new SessionCommand(Destroy: false, contender));
        string key = string.Create(CultureInfo.InvariantCulture, $"contended/{round}");
        List<Task> requests =
        [
            SendAsync(Acquire(holder)),
            SendAsync(new SessionCommand(Destroy: true, holder)),
            SendAsync(Acquire(contender)),
            SendAsync(Acquire(contender)),
        ];
        foreach (Task request in requests)
        {
            await request;
        }

        await ApplyAsync(server, new SessionCommand(Destroy: true, contender));

        KvCommand Acquire(SessionRecord session) => new(KvVerb.Lock, new KvRecord { Key = key, Session = session.Id });

        async Task SendAsync(StateCommand command)
        {
            await server.Process.SleepAsync(network.Random.Next(_contentionSpread));
            await ApplyAsync(server, command);
        }
    }

    private static SessionRecord NewSession(ServerAgent server, int number) => new()
    {
        Id = string.Create(CultureInfo.InvariantCulture, $"00000000-0000-4000-9000-{number:x12}"),
        Node = server.Machine.Name,
        Behavior = SessionBehavior.Delete,
        LockDelay = _lockDelay,
    };

    /// <summary>Checks each entry when the first server applies it.</summary>
    private void CheckLockDelay(Machine server, LogIndex index, StateCommand command, CommandResult result)
    {
        if (server.Role != MachineRole.Server || index <= _lastChecked)
        {
            return;
        }

        _lastChecked = index;
        foreach (LockDelay delay in result.LockDelays)
        {
            _lockDelays[delay.Key] = Now;
        }

        if (command is KvCommand { Verb: KvVerb.Lock, Entry.Key: var key } && result.Succeeded
            && _lockDelays.TryGetValue(key, out TimeSpan began))
        {
            // A snapshot does not hold the delays, so a server that has loaded one since may not know this delay.
            Require(Now - began >= _lockDelay || network.StateLoadedAt >= began, $"{key} was acquired within its lock delay");
        }
    }
}
