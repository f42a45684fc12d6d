using System.Collections.Immutable;
using K8sConsul.Clustering.Bootstrap;
using K8sConsul.Clustering.Identity;
using K8sConsul.Clustering.Joining;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Simulation.World;
using K8sConsul.State.Commands;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>What a server says when it is asked over RPC.</summary>
internal sealed record ServerStatus(PeerReport Peers, ServerStats Stats, bool HasLeader);

/// <summary>A server. This part runs its <see cref="SimulatedHost"/>, and forms a cluster.</summary>
internal sealed partial class ServerAgent(Machine machine, Network network) : SimulatedAgent(machine, network)
{
    private const int SnapshotEvery = 100;

    /// <summary>The default timeouts, with a fifth of the real ticks and heartbeats.</summary>
    private static readonly TimeSpan _tick = TimeSpan.FromMilliseconds(250);
    private static readonly RaftOptions _raft = new() { ReadMode = ReadMode.Lease, TrailingEntries = 20 };

    private static readonly TimeSpan _statusTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Set when the role, the leader, the configuration or the cluster ID changes.</summary>
    private readonly Signal _viewChanged = new();
    private (RaftConfiguration? Peers, ClusterId? Id, int Restores) _view;

    public SimulatedHost Host => Machine.Host!;

    protected override bool HasLostServers =>
        new ServerLoss(Machine.Name, Network.Datacenter).HasLostLan(Gossip.Members, Host.Node!.Configuration, Host.ClusterId);

    private int Expect => Machine.Role == MachineRole.Stray ? 1 : Network.Servers.Count();

    public static Task<ServerStatus?> AskStatusAsync(SimulatedAgent caller, Network network, ServerParts server) =>
        network.CallAsync<ServerAgent, ServerStatus>(
            caller, server.RpcAddress.Ip, _statusTimeout, static asked => Task.FromResult<ServerStatus?>(asked.Status()));

    public override void Start()
    {
        var random = new RaftRandom(Network.Random.NextUInt64());
        var options = new HostOptions(_raft, _tick.Ticks, Network.Bug);
        var id = new ServerId(Machine.NodeId);
        Machine.Host ??= new SimulatedHost(Network, id, options, random, new Observer(Machine, Network)) { HasGate = true };
        Host.Start();
        Network.StateLoadedAt = Network.Timeline.Now;
        base.Start();
        Spawn(BootstrapAsync());
        Spawn(WatchGossipAsync());
        Spawn(AnnounceClusterAsync());
    }

    /// <summary>The real transport takes an address from gossip, or else from the Raft configuration.</summary>
    public bool KnowsAddressOf(Machine peer) =>
        Gossip?.Members.Find(peer.Name)?.Ip.Equals(peer.Ip) == true
        || Host.Node?.Configuration.Find(new ServerId(peer.NodeId))?.Address == peer.RpcAddress.ToString();

    public void Receive(RaftMessage message, SenderHistory sender)
    {
        Admission admission = Host.Admit(message, sender);
        if (admission == Admission.Admitted)
        {
            Host.Deliver(message);
            NoteView();
        }
        else if (admission == Admission.UnknownSender && !Host.IsLeader)
        {
            Spawn(AskForVouchersAsync(message.From));
        }
    }

    protected override ImmutableSortedDictionary<string, string> TagsOf(ConsulTags tags) => tags
        .ForServer(Machine.RpcAddress.Port, bootstrap: Expect == 1, Expect, wanJoinPort: 0)
        .SetItem(ConsulTags.ClusterTag, Host.ClusterId?.ToString() ?? ConsulTags.NoCluster);

    /// <summary>A server does not leave the pool when it stops. It only hands over.</summary>
    protected override async Task WithdrawAsync()
    {
        if (Host.IsLeader)
        {
            await Process.WhenAsync<string?>(done => Host.TransferLeadership(default, done));
        }
    }

    private ServerStatus Status()
    {
        RaftNode node = Host.Node!;
        var stats = new ServerStats(node.Leader.IsNone ? null : TimeSpan.Zero, node.LastEntry);
        return new ServerStatus(PeerReport.Of(node.Configuration, node.LastEntry), stats, !node.Leader.IsNone);
    }

    /// <returns>By name, of those that have responded.</returns>
    private async Task<Dictionary<string, ServerStatus>> AskAllAsync(IEnumerable<ServerParts> servers)
    {
        List<(string Name, Task<ServerStatus?> Call)> calls =
            [.. servers.Select(server => (server.Name, AskStatusAsync(this, Network, server)))];
        Dictionary<string, ServerStatus> responses = new(StringComparer.Ordinal);
        foreach ((string name, Task<ServerStatus?> call) in calls)
        {
            if (await call is { } status)
            {
                responses[name] = status;
            }
        }

        return responses;
    }

    private async Task<Dictionary<string, PeerReport>> AskForPeersAsync(IEnumerable<ServerParts> servers) =>
        (await AskAllAsync(servers)).ToDictionary(static pair => pair.Key, static pair => pair.Value.Peers, StringComparer.Ordinal);

    private async Task BootstrapAsync()
    {
        if (Expect == 1)
        {
            Host.Bootstrap(new RaftConfiguration([new RaftServer(Host.Id, Machine.RpcAddress.ToString())]));
        }

        while (Host.Node!.Configuration.IsEmpty)
        {
            int changes = Gossip.Changed.Count;
            Dictionary<string, PeerReport> reports = await AskForPeersAsync(BootstrapRule.ServersToAsk(Host.Id, KnownServers));
            BootstrapDecision decision = BootstrapRule.Decide(Host.Id, Expect, KnownServers, reports);
            if (decision.Step == BootstrapStep.Form)
            {
                Note($"forms a cluster");
                Host.Bootstrap(decision.Configuration!);
            }

            if (decision.Step is BootstrapStep.Form or BootstrapStep.Join)
            {
                return;
            }

            if (changes == Gossip.Changed.Count)
            {
                await Process.WaitAsync(Gossip.Changed, decision.Step == BootstrapStep.Ask ? TimeSpan.FromSeconds(1) : null);
            }
        }
    }

    /// <summary>The message itself is dropped. Its sender repeats it.</summary>
    private async Task AskForVouchersAsync(ServerId sender)
    {
        bool isJoining = Host.ClusterId is null && !Host.IsOrWasMember(Host.Id);
        List<ServerParts> known = KnownServers;
        if (VouchingRule.ServersToAsk(Host.Id, isJoining, Host.IsOrWasMember, known) is not { } members
            || VouchingRule.IsVouchedFor(sender, address: null, Host.Node!.Configuration, (await AskForPeersAsync(members)).Values))
        {
            Host.NoteMember(sender);
        }
    }

    /// <summary>Tells Raft when gossip doubts the leader.</summary>
    private async Task WatchGossipAsync()
    {
        while (true)
        {
            await Process.WaitAsync(Gossip.Changed);
            _reconcileWanted.Set();
            ServerId leader = Host.Node!.Leader;
            if (!Host.IsLeader
                && KnownServers.Find(server => server.Id == leader.Value) is { } server
                && (server.Status != MemberStatus.Alive || Gossip.IsSuspect(server.Name)))
            {
                Host.ConnectionLost(leader);
            }
        }
    }

    private async Task AnnounceClusterAsync()
    {
        while (Host.ClusterId is null)
        {
            await Process.WaitAsync(_viewChanged);
        }

        Process.After(TimeSpan.FromSeconds(1), Host.FinishStoringIdentity);
        if (Gossip.Self.Tag(ConsulTags.ClusterTag) != Host.ClusterId.ToString())
        {
            await Gossip.SetTagsAsync(Gossip.Self.Tags.SetItem(ConsulTags.ClusterTag, Host.ClusterId.ToString()));
        }
    }

    private void NoteView()
    {
        if (Host.Node is { } node && _view != (node.Configuration, Host.ClusterId, Host.State.Restores))
        {
            _view = (node.Configuration, Host.ClusterId, Host.State.Restores);
            _viewChanged.Set();
            _reconcileWanted.Set();
        }
    }

    private void OnRoleChanged(StateChange change)
    {
        _viewChanged.Set();
        _reconcileWanted.Set();
        if (change.From == RaftRole.Leader)
        {
            Note($"no longer leads: {change.Reason}");
            Machine.HasGivenWay = Machine.IsImpaired;
        }

        if (change.To == RaftRole.Leader)
        {
            Note($"leads term {change.Term}");
            Process.After(TimeSpan.Zero, () => Spawn(LeadAsync(change.Term)));
        }
    }

    private void OnPublished()
    {
        NoteView();
        Network.Published(Machine);
        if (Host.Applied.Last.Index.Value % SnapshotEvery == 0)
        {
            Process.After(TimeSpan.Zero, Host.TakeSnapshot);
        }
    }

    /// <summary>The host outlives the processes of its machine.</summary>
    private sealed class Observer(Machine machine, Network network) : HostObserver
    {
        public override void OnRoleChanged(StateChange change) => (machine.Agent as ServerAgent)?.OnRoleChanged(change);

        public override void OnPublished() => (machine.Agent as ServerAgent)?.OnPublished();

        public override void OnApplied(RaftEntry entry, StateCommand? command, CommandResult? result)
        {
            if (command is not null && result is not null)
            {
                (machine.Agent as ServerAgent)?.AddLockDelays(result);
                network.Applied(machine, entry.Index, command, result);
            }
        }

        public override void OnSnapshotReceived(SnapshotMeta snapshot) => network.StateLoadedAt = network.Timeline.Now;
    }
}
