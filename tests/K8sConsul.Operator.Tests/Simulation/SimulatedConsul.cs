using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>Raft's configuration, its leader and autopilot, among the processes that run and can communicate.</summary>
internal sealed class SimulatedConsul(World world)
{
    private static readonly TimeSpan _stabilization = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _failureDetection = TimeSpan.FromSeconds(10);

    private int _peerIds;

    public List<RaftPeer> Peers { get; } = [];

    public ConsulProcess? Leader { get; set; }

    public int MinQuorum { get; set; }

    /// <summary>The last write that a leader has acknowledged. A client writes once in each step.</summary>
    public long Acknowledged { get; private set; }

    /// <summary>Plants a fault: the operator takes every server on a lost node for dead.</summary>
    public bool HidesLiveServers { get; set; }

    public HashSet<string> Tokens { get; } = [];

    /// <summary>The names that gossip knows, alive or not: those of the agents' nodes, and those of the servers' pods.</summary>
    public SortedSet<string> Members { get; } = new(StringComparer.Ordinal);

    public IEnumerable<ConsulProcess> Processes => world.Pods.Select(static pod => pod.Process).OfType<ConsulProcess>()
        .Where(static process => process.Pod.Container.Image != BadTemplates.IdleImage);

    public IEnumerable<ConsulProcess> Servers => Processes.Where(static process => process.Pod.IsServer);

    public int Voters => Peers.Count(static peer => peer.IsVoter);

    public int Majority => (Voters / 2) + 1;

    /// <summary>Whether there will be a quorum without the pods that are stopping, and without the surplus ones.</summary>
    public bool KeepsQuorum
    {
        get
        {
            ConsulProcess[] staying = [.. Servers.Where(server => !server.Pod.IsStopping && !world.IsSurplus(server.Pod))];
            return staying.Any(server => CanLead(server, staying));
        }
    }

    public static string NameOf(ConsulProcess process) => process.Pod.IsServer ? process.Pod.Name : process.Pod.Node!.Name;

    public void Step()
    {
        ConsulProcess[] servers = [.. Servers];
        Bootstrap(servers);
        if (Leader is not null && !(servers.Contains(Leader) && CanLead(Leader, servers)))
        {
            world.Log($"{Leader.Pod.Name} no longer leads");
            Leader = null;
        }
        else if (Leader is null && servers.Where(server => CanLead(server, servers)).MaxBy(server => server.Data.Index) is { } elected)
        {
            Lead(elected);
        }

        if (Leader is not null)
        {
            Admit(Leader);
            Autopilot(Leader);
            Write(Leader);
        }
    }

    public void Lead(ConsulProcess server)
    {
        Leader = server;
        world.Log($"{server.Pod.Name} leads");
        if (server is { AclPolicy: not null, ManagementToken: { } token })
        {
            Tokens.Add(token);
        }
    }

    /// <summary>What the init container of a quorum recovery does. The user has given up the writes that the survivor lacks.</summary>
    public void Recover(string name, DataDirectory data, bool isSurvivor)
    {
        world.Log($"{name} {(isSurvivor ? "survives" : "is emptied")}, with write {data.Index} of {Acknowledged}");
        if (!isSurvivor)
        {
            data.Index = 0;
        }
        else if (data.Index > 0)
        {
            Acknowledged = data.Index;
            Peers.Clear();
            Peers.Add(new RaftPeer($"id-{++_peerIds}", name, data) { IsVoter = true, StableSince = world.Now });
        }
    }

    /// <summary>A server needs a leader. An agent must have synced, and stays ready while there is none.</summary>
    public bool IsReady(ConsulProcess process) =>
        process.HasJoined && (Leader is null ? !process.Pod.IsServer : process.ObstacleTo(Leader) is null);

    /// <returns>Why a process cannot work with a server, or null.</returns>
    public string? Obstacle(ConsulProcess process, ConsulProcess server) =>
        process.ObstacleTo(server) ?? (process.Pod.IsServer || Accepts(server, process.AgentToken) ? null : "its ACL token is refused");

    public bool Accepts(ConsulProcess server, string? token) =>
        server.AclPolicy is null || (string.IsNullOrEmpty(token) ? server.AclPolicy == "allow" : Tokens.Contains(token));

    public ConsulProcess? ProcessOf(RaftPeer peer) => Servers.FirstOrDefault(server => server.Data == peer.Data);

    public bool IsHealthy(RaftPeer peer) => Leader is not null && ProcessOf(peer) is { } server && server.ObstacleTo(Leader) is null;

    public bool IsVoter(DataDirectory data) => data.Index > 0 && Peers.Exists(peer => peer.IsVoter && peer.Data == data);

    public Consensus View()
    {
        string[] alive = [.. Processes.Where(process => process.GossipsWith(Leader!)).Select(NameOf)];
        string[] gone = [.. Members.Except(alive)];
        return new Consensus
        {
            Peers = [.. Peers.Select(ViewOf)],
            FailureTolerance = Math.Max(0, Peers.Count(peer => peer.IsVoter && IsHealthy(peer)) - Majority),
            MinQuorum = MinQuorum,
            LiveServers = HidesLiveServers ? [] : [.. alive.Where(IsServerName)],
            GoneMembers = [.. gone.Where(IsServerName)],
            FailedAgents = [.. gone.Where(static name => !IsServerName(name))],
        };
    }

    private static bool IsServerName(string name) => name.StartsWith(World.Servers, StringComparison.Ordinal);

    private Peer ViewOf(RaftPeer peer) => new()
    {
        Id = peer.Id,
        Name = peer.Name,
        IsLeader = peer.Data == Leader!.Data,
        IsVoter = peer.IsVoter,
        IsHealthy = IsHealthy(peer),
        StableFor = world.Now - peer.StableSince,
    };

    private bool CanLead(ConsulProcess server, ConsulProcess[] servers) =>
        IsVoter(server.Data) && servers.Count(other => IsVoter(other.Data) && other.ObstacleTo(server) is null) >= Majority;

    private void Bootstrap(ConsulProcess[] servers)
    {
        bool AgreesWithAll(ConsulProcess server) =>
            server.BootstrapExpect == servers.Length && servers.All(other => other.ObstacleTo(server) is null);
        if (Peers.Count == 0 && servers.All(AgreesWithAll))
        {
            Peers.AddRange(servers.Select(server => NewPeer(server, isVoter: true)));
            Acknowledged = 1;
            Peers.ForEach(static peer => peer.Data.Index = 1);
        }
    }

    private void Write(ConsulProcess leader)
    {
        world.Require(leader.Data.Index >= Acknowledged, $"{leader.Pod.Name} leads without an acknowledged write");
        Acknowledged = leader.Data.Index + 1;
        foreach (RaftPeer peer in Peers.Where(IsHealthy))
        {
            peer.Data.Index = Acknowledged;
        }
    }

    private void Admit(ConsulProcess leader)
    {
        foreach (ConsulProcess process in Processes.Where(process => !process.Pod.IsStopping && Obstacle(process, leader) is null))
        {
            process.HasJoined = true;
            Members.Add(NameOf(process));
            if (process.Pod.IsServer && !Peers.Exists(peer => peer.Data == process.Data))
            {
                Peers.RemoveAll(peer => peer.Name == process.Pod.Name);
                Peers.Add(NewPeer(process, isVoter: false));
            }
        }
    }

    /// <summary>As AutopilotRules: it promotes stable servers, and removes dead ones if they are few and enough voters remain.</summary>
    private void Autopilot(ConsulProcess leader)
    {
        foreach (RaftPeer peer in Peers)
        {
            ConsulProcess? healthy = IsHealthy(peer) ? ProcessOf(peer) : null;
            if (healthy != peer.LastHealthy)
            {
                peer.LastHealthy = healthy;
                peer.StableSince = world.Now;
            }

            peer.IsVoter |= healthy is not null && world.Now - peer.StableSince >= _stabilization;
        }

        RaftPeer[] dead =
            [.. Peers.Where(peer => ProcessOf(peer)?.GossipsWith(leader) != true && world.Now - peer.StableSince >= _failureDetection)];
        int deadVoters = dead.Count(static peer => peer.IsVoter);
        bool removesVoters = Voters - deadVoters >= (MinQuorum > 0 ? MinQuorum : 3) && deadVoters <= (Voters - 1) / 2;
        foreach (RaftPeer peer in dead.Where(peer => removesVoters || !peer.IsVoter))
        {
            Peers.Remove(peer);
            world.Log($"autopilot removes {peer.Name}");
        }
    }

    private RaftPeer NewPeer(ConsulProcess server, bool isVoter) =>
        new($"id-{++_peerIds}", server.Pod.Name, server.Data) { IsVoter = isVoter, StableSince = world.Now };
}

internal sealed class RaftPeer(string id, string name, DataDirectory data)
{
    public string Id { get; } = id;

    public string Name { get; } = name;

    public DataDirectory Data { get; } = data;

    public bool IsVoter { get; set; }

    /// <summary>Its process at autopilot's last check. Null: it was unhealthy.</summary>
    public ConsulProcess? LastHealthy { get; set; }

    public DateTime StableSince { get; set; }
}
