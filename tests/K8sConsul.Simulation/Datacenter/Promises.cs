using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Simulation.World;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using static K8sConsul.Simulation.Checking.SimulationViolationException;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>What applications are promised, each with its bound. This part has the newest state, and the promise about writes.</summary>
internal sealed partial class Promises(Network network)
{
    /// <summary>From the last fault or repair of a server until writes are prompt, while a majority is well.</summary>
    private static readonly TimeSpan _writesBound = TimeSpan.FromSeconds(30);

    /// <summary>Added for each further impaired server. Its fault shows only while it leads, so it may be elected first.</summary>
    private static readonly TimeSpan _givingWay = TimeSpan.FromSeconds(20);

    /// <summary>A server that has given way and is elected again waits this much longer, so that leadership cannot circle.</summary>
    private static readonly TimeSpan _doubledPatience = TimeSpan.FromSeconds(10);

    /// <summary>Only a write that takes no longer counts as working.</summary>
    private static readonly TimeSpan _promptWrite = TimeSpan.FromSeconds(1);

    /// <summary>Larger than what a link with a wrong MTU passes.</summary>
    private static readonly byte[] _value = new byte[1500];

    /// <summary>Gossip must find the earlier machine dead, and then waits before it gives the name to another.</summary>
    private static readonly TimeSpan _nameBound = TimeSpan.FromSeconds(30) + GossipOptions.Lan.DeadNodeReclaimTime;

    private readonly Dictionary<Machine, Instance> _instances = [];
    private StateSnapshot _state = new StateStore().Current;
    private AppliedState _applied = AppliedState.Nothing;
    private TimeSpan _serversChangedAt;
    private TimeSpan _lastPromptWrite;

    /// <summary>The last moment at which writes were not promised.</summary>
    private TimeSpan _lastExcuse;

    /// <summary>The last moment at which a server led that had given way before. Its successor needs a moment too.</summary>
    private TimeSpan _ledAgainAt;

    /// <summary>The first prompt write since the servers last changed; null without one.</summary>
    private TimeSpan? _workingSince;

    /// <summary>Whether all servers vote, writes are prompt, and all instances are listed and have their locks.</summary>
    public bool IsAllWell =>
        IsWorking
        && network.Servers.All(server => _applied.Configuration.IsVoter(new ServerId(server.NodeId)) && server.Host!.ClusterId is not null)
        && _applied.Configuration.Servers.Count == network.Servers.Count()
        && network.Clients.All(client => InstanceOf(client).Session is not null);

    private TimeSpan Now => network.Timeline.Now;

    private bool IsWorking => _workingSince is not null && Now - _lastPromptWrite < 3 * _promptWrite;

    /// <summary>Keeps writing and checking.</summary>
    public async Task RunAsync()
    {
        network.Published = Follow;
        network.Applied = CheckLockDelay;
        network.OutdatedStatusProposed = NoteOutdatedStatus;
        network.Timeline.Spawn(ContendAsync());
        while (true)
        {
            await network.Timeline.SleepAsync(TimeSpan.FromSeconds(1));
            Write();
            Read();
            CheckWrites();
            foreach (Machine client in network.Clients)
            {
                Check(InstanceOf(client));
            }
        }
    }

    /// <summary>Reports that a fault or a repair has changed a machine.</summary>
    public void NoteChange(Machine machine)
    {
        machine.ChangedAt = Now;
        if (machine.Role == MachineRole.Server)
        {
            _serversChangedAt = Now;
            _workingSince = null;
        }
        else if (machine.Role == MachineRole.Client)
        {
            InstanceOf(machine).ChangedAt = Now;
        }
    }

    /// <summary>Reports that all servers have lost their data.</summary>
    public void NoteRebuild()
    {
        _state = new StateStore().Current;
        _applied = AppliedState.Nothing;
        _instances.Clear();
        _acknowledged = default;
        _lastChecked = default;
        _lockDelays.Clear();
        _rebuilds++;
    }

    private void Follow(Machine server)
    {
        if (server.Role == MachineRole.Server && server.Host!.Applied.Last.Index > _applied.Last.Index)
        {
            _state = server.Host.State;
            _applied = server.Host.Applied;
            foreach (Machine client in network.Clients)
            {
                CheckKept(InstanceOf(client));
            }
        }
    }

    private void Write()
    {
        List<Machine> well = [.. network.Servers.Where(static server => server.IsWell)];
        if (well.Count > 0)
        {
            network.Timeline.Spawn(WriteAsync((ServerAgent)well[network.Random.Next(well.Count)].Agent!));
        }
    }

    private async Task WriteAsync(ServerAgent server)
    {
        TimeSpan began = Now;
        var command = new KvCommand(KvVerb.Set, new KvRecord { Key = "settings", Value = _value });
        if (await ApplyAsync(server, command) is not null && Now - began <= _promptWrite)
        {
            network.Coverage.Hit("prompt writes");
            _lastPromptWrite = Now;
            if (began >= _serversChangedAt)
            {
                _workingSince ??= Now;
            }
        }
    }

    private void CheckWrites()
    {
        if (!IsMajorityWell())
        {
            _lastExcuse = Now;
        }

        TimeSpan since = new[] { _lastPromptWrite, _serversChangedAt, _lastExcuse }.Max();
        TimeSpan bound = _writesBound + (_givingWay * Math.Max(0, network.Servers.Count(static server => server.IsImpaired) - 1));
        if (network.Leader is { HasGivenWay: true })
        {
            _ledAgainAt = Now;
        }

        if (_ledAgainAt > since)
        {
            bound += _doubledPatience;
        }

        Require(Now - since <= bound, $"a majority of the servers is well, but no write has been prompt for {bound.TotalSeconds} s");
    }

    /// <summary>A change of the configuration may be under way, so every configuration that a server has must have its quorum.</summary>
    private bool IsMajorityWell()
    {
        List<ServerId> well =
            [.. network.Servers.Where(server => server.IsWell && !AwaitsName(server)).Select(static server => server.Host!.Id)];
        if (_applied.Configuration.IsEmpty)
        {
            return well.Count == network.Servers.Count();
        }

        return network.Servers
            .Select(static server => server.Host?.Node?.Configuration)
            .Append(_applied.Configuration)
            .All(peers => peers is null || peers.IsEmpty || well.Count(peers.IsVoter) >= peers.QuorumSize);
    }

    private bool AwaitsName(Machine machine) => network.Servers.Any(server => KeepsName(server, machine));

    /// <summary>Whether a machine has come back as another one, and an agent may still have its name at the former address.</summary>
    private bool KeepsName(Machine observer, Machine machine) =>
        machine.Agent is not null
        && (Now - machine.ChangedAt < _nameBound || Now - observer.ChangedAt < _nameBound)
        && observer.Agent?.Gossip.Members.Find(machine.Name) is { } member
        && !member.Ip.Equals(machine.Ip)
        && member.Tag(ConsulTags.Identity) != machine.NodeId;

    private MemberStatus StatusAtLeader(Machine machine) =>
        network.Leader?.Agent?.Gossip.Members.Find(machine.Name)?.Status ?? MemberStatus.None;
}
