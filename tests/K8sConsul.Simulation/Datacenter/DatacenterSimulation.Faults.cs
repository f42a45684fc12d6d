using System.Diagnostics;
using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>The faults, and their repairs.</summary>
internal sealed partial class DatacenterSimulation
{
    /// <summary>A machine has one fault at a time.</summary>
    private readonly HashSet<Machine> _busy = [];

    /// <summary>Raft tolerates the loss of a minority's data, so one server loses it, and no other until that has been replaced.</summary>
    private bool _hasLostServerData;

    private enum Ending
    {
        Stop,
        Kill,
        PowerOff,
    }

    private static TimeSpan Between(SeededRandom dice, int minSeconds, int maxSeconds) =>
        TimeSpan.FromSeconds(minSeconds) + dice.Next(TimeSpan.FromSeconds(maxSeconds - minSeconds));

    private List<Machine> ChooseVictims(DatacenterFault fault, SeededRandom dice)
    {
        List<Machine> free = _network.Machines.FindAll(machine => !_busy.Contains(machine));
        List<Machine> clients = free.FindAll(static machine => machine.Role == MachineRole.Client);
        List<Machine> servers = free.FindAll(static machine => machine.Role == MachineRole.Server);
        return fault switch
        {
            DatacenterFault.RestartAgents => clients.FindAll(_ => dice.Next(2) == 0),
            DatacenterFault.RestartMachines => free.FindAll(_ => dice.Next(3) == 0),
            DatacenterFault.RestartServers => servers,
            DatacenterFault.PowerFailure => free,
            DatacenterFault.ManyFail => clients.FindAll(_ => dice.Next(5) > 0),
            DatacenterFault.LongCrash or DatacenterFault.ApplicationFails => One(clients),

            // Which of two clusters an agent or a server without data joins is not promised.
            DatacenterFault.Rebuild => _stray is null && servers.Count == _network.Servers.Count() ? servers : [],
            DatacenterFault.SlowDisk or DatacenterFault.LargeMessagesLost or DatacenterFault.Pause => MostlyLeader(servers),
            DatacenterFault.Isolation => dice.Next(2) == 0 ? MostlyLeader(servers) : One(clients),
            _ => throw new UnreachableException(),
        };

        List<Machine> One(List<Machine> machines) => machines.Count == 0 ? [] : [machines[dice.Next(machines.Count)]];

        List<Machine> MostlyLeader(List<Machine> machines) =>
            dice.Next(4) > 0 && _network.Leader is { } leader && machines.Contains(leader) ? [leader] : One(machines);
    }

    private Task HappenAsync(DatacenterFault fault, List<Machine> victims, SeededRandom dice) => fault switch
    {
        DatacenterFault.RestartAgents => AllAsync(victims.ConvertAll(client => RestartWithinGraceAsync(client, dice))),
        DatacenterFault.RestartMachines => AllAsync(victims.ConvertAll(machine =>
            RestartAsync(machine, (Ending)dice.Next(3), Between(dice, 0, 45), MayLoseData(machine, dice)))),
        DatacenterFault.RestartServers => AllAsync(victims.ConvertAll(server =>
            RestartAsync(server, (Ending)dice.Next(3), Between(dice, 2, 25)))),
        DatacenterFault.PowerFailure or DatacenterFault.ManyFail => AllAsync(victims.ConvertAll(machine =>
            RestartAsync(machine, Ending.PowerOff, Between(dice, 1, 50)))),
        DatacenterFault.LongCrash => CrashForLongAsync(victims[0], dice),
        DatacenterFault.Rebuild => RebuildAsync(victims, dice),
        DatacenterFault.SlowDisk or DatacenterFault.LargeMessagesLost => ImpairAsync(victims[0], fault, Between(dice, 10, 70)),
        DatacenterFault.Isolation => IsolateAsync(victims[0], Between(dice, 2, 60)),
        DatacenterFault.ApplicationFails => FailApplicationAsync(victims[0], Between(dice, 5, 40)),
        DatacenterFault.Pause => PauseAsync(victims[0], Between(dice, 1, 20), dice),
        _ => throw new UnreachableException(),
    };

    private bool MayLoseData(Machine machine, SeededRandom dice)
    {
        if (dice.Next(4) > 0 || _stray is not null)
        {
            return false;
        }

        if (machine.Role == MachineRole.Client)
        {
            return true;
        }

        bool mayLose = !_hasLostServerData && _network.Servers.Count() >= 3;
        _hasLostServerData |= mayLose;
        return mayLose;
    }

    private async Task RestartWithinGraceAsync(Machine client, SeededRandom dice)
    {
        TimeSpan back = _timeline.Now + dice.Next(client.Grace - TimeSpan.FromSeconds(5));
        if (client.Grace == TimeSpan.Zero)
        {
            _promises.NoteHarm(client);
        }

        await EndAsync(client, Ending.Stop);
        await _timeline.SleepAsync(back - _timeline.Now);
        Start(client);
    }

    private async Task RestartAsync(Machine machine, Ending ending, TimeSpan downtime, bool losesData = false)
    {
        if (machine.Role == MachineRole.Client && ending == Ending.Stop)
        {
            _promises.NoteHarm(machine);
        }

        await EndAsync(machine, ending);
        if (losesData)
        {
            Wipe(machine);
        }

        await _timeline.SleepAsync(downtime);
        Start(machine);
    }

    private async Task CrashForLongAsync(Machine client, SeededRandom dice)
    {
        await EndAsync(client, Ending.PowerOff);
        await _timeline.SleepAsync(Between(dice, 60, 100));
        if (dice.Next(2) == 0
            && _network.Leader is { IsWell: true, Agent: ServerAgent leader }
            && leader.Gossip.Members.Find(client.Name) is not { Status: MemberStatus.Alive }
            && !_network.Servers.Any(_busy.Contains))
        {
            _timeline.Note("FAULT", $"force-leave {client.Name}");
            _promises.NoteMayGo(client);
            if (await leader.ForceLeaveAsync(client.Name, prune: dice.Next(2) == 0))
            {
                await _promises.RequireGoneAsync(client);
            }
        }

        Start(client);
    }

    private async Task RebuildAsync(List<Machine> servers, SeededRandom dice)
    {
        _hasLostServerData = true;
        foreach (Machine server in servers)
        {
            await EndAsync(server, Ending.PowerOff);
            Wipe(server);
        }

        _promises.NoteRebuild();
        await AllAsync(servers.ConvertAll(async server =>
        {
            await _timeline.SleepAsync(Between(dice, 1, 40));
            Start(server);
        }));
    }

    private async Task ImpairAsync(Machine server, DatacenterFault fault, TimeSpan duration)
    {
        if (fault == DatacenterFault.SlowDisk)
        {
            server.Host!.SlowDisk = (TimeSpan.FromSeconds(3).Ticks, (_timeline.Now + duration).Ticks);
        }
        else
        {
            _network.LargeMessages.Begin(server.Host!.Id, 1400);
        }

        await LastAsync(server, isFaulty => server.IsImpaired = isFaulty, duration);
        server.HasGivenWay = false;
        _network.LargeMessages.End(server.Host.Id);
    }

    private async Task IsolateAsync(Machine machine, TimeSpan duration)
    {
        if (machine.Role == MachineRole.Client)
        {
            _promises.NoteHarm(machine);
        }
        else
        {
            _promises.NoteIsolatedServer(duration);
        }

        await LastAsync(machine, isFaulty => machine.IsIsolated = isFaulty, duration);

        // It may report a member as alive whose failure it has missed, and gossip must then find that again.
        foreach (Machine down in _network.Clients.Where(static client => client.Agent is null))
        {
            _promises.NoteChange(down);
        }
    }

    /// <summary>Threads wake in any order, so a request may be handled before Raft has seen the time that has passed.</summary>
    private Task PauseAsync(Machine server, TimeSpan duration, SeededRandom dice)
    {
        TimeSpan end = _timeline.Now + duration;
        server.Agent!.Process.PausedUntil = end;
        server.Host!.Pause((end + dice.Next(TimeSpan.FromMilliseconds(20))).Ticks);
        return LastAsync(server, isFaulty => server.IsPaused = isFaulty, duration + TimeSpan.FromMilliseconds(20));
    }

    private Task FailApplicationAsync(Machine client, TimeSpan duration)
    {
        _promises.NoteHarm(client);
        return LastAsync(client, isFaulty => client.IsApplicationWell = !isFaulty, duration);
    }

    private async Task LastAsync(Machine machine, Action<bool> setFaulty, TimeSpan duration)
    {
        setFaulty(true);
        _promises.NoteChange(machine);
        await _timeline.SleepAsync(duration);
        _timeline.Note(machine.Name, $"is repaired");
        setFaulty(false);
        _promises.NoteChange(machine);
    }

    private void Start(Machine machine)
    {
        if (_movesMachines)
        {
            machine.Ip = NextAddress();
        }

        _timeline.Note(machine.Name, $"starts at {machine.Ip}, grace {machine.Grace.TotalSeconds}");
        machine.Agent = machine.Role == MachineRole.Client ? new ClientAgent(machine, _network) : new ServerAgent(machine, _network);
        machine.Agent.Start();
        _promises.NoteChange(machine);
        if (machine.Role == MachineRole.Client)
        {
            _promises.NoteMayGo(machine);
        }
    }

    private async Task EndAsync(Machine machine, Ending ending)
    {
        SimulatedAgent agent = machine.Agent!;
        _timeline.Note(machine.Name, $"{ending}");
        _promises.NoteChange(machine);
        if (ending == Ending.Stop)
        {
            await agent.PrepareStopAsync();
        }
        else if (machine.Role == MachineRole.Client)
        {
            _promises.NoteCrash(machine);
        }

        agent.Process.HasEnded = true;
        machine.Agent = null;
        _promises.NoteChange(machine);
        if (machine.Host is not { } host)
        {
            return;
        }

        if (ending == Ending.PowerOff)
        {
            host.PowerOff();
            return;
        }

        if (ending == Ending.Stop)
        {
            host.Stop();
        }
        else
        {
            host.Kill();
        }

        _network.CloseConnections(machine);
    }

    private void Wipe(Machine machine)
    {
        _timeline.Note(machine.Name, $"loses its data");
        Coverage.Hit("data lost: " + machine.Role);
        machine.NodeId = NextNodeId();
        machine.GossipSnapshot = SnapshotState.Empty;
        machine.ClusterMemory = ClusterMemory.Empty;
        machine.Host = null;
    }
}
