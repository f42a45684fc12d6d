using System.Net;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Simulation.Bugs;
using K8sConsul.Simulation.Checking;
using K8sConsul.Simulation.World;
using K8sConsul.State.Commands;

namespace K8sConsul.Simulation.Datacenter;

/// <summary>The machines of a datacenter, and what lies between them.</summary>
internal sealed class Network(Timeline timeline, SeededRandom random, Coverage coverage, Bug bug) : IHostWorld
{
    public const string Datacenter = "dc1";

    public Timeline Timeline => timeline;

    public SeededRandom Random => random;

    public Coverage Coverage => coverage;

    public Bug Bug => bug;

    public List<Machine> Machines { get; } = [];

    public LargeMessageLoss LargeMessages { get; } = new();

    /// <summary>The share of UDP packets that is lost.</summary>
    public double PacketLoss { get; init; }

    /// <summary>Called when readers at a server see a new state.</summary>
    public Action<Machine> Published { get; set; } = static _ => { };

    /// <summary>Called when a server has applied a command.</summary>
    public Action<Machine, LogIndex, StateCommand, CommandResult> Applied { get; set; } = static (_, _, _, _) => { };

    /// <summary>
    /// Called when a leader proposes a check's former status, with the time since its agent gave up on that write. That time is null if
    /// the agent has restarted since.
    /// </summary>
    public Action<Machine, TimeSpan?> OutdatedStatusProposed { get; set; } = static (_, _) => { };

    /// <summary>When a server last started, or received a snapshot.</summary>
    public TimeSpan StateLoadedAt { get; set; }

    public IEnumerable<Machine> Servers => Machines.Where(static machine => machine.Role == MachineRole.Server);

    public IEnumerable<Machine> Clients => Machines.Where(static machine => machine.Role == MachineRole.Client);

    /// <summary>Of the datacenter's own cluster. If two servers believe that they lead, it is the one with the newer term.</summary>
    public Machine? Leader =>
        Servers.Where(static server => server.Host is { IsLeader: true }).MaxBy(static server => server.Host!.Node!.Term.Value);

    long IHostWorld.Now => timeline.Now.Ticks;

    private TimeSpan Latency => TimeSpan.FromMilliseconds(0.2) + random.Next(TimeSpan.FromMilliseconds(2));

    public void SendPacket(Machine from, MemberAddress to, byte[] datagram)
    {
        if (Reach(from, to.Ip)?.Agent is { } receiver && random.NextDouble() >= PacketLoss)
        {
            MemberAddress sender = from.GossipAddress;
            receiver.Process.After(Latency, () => receiver.Gossip.Receive(datagram, sender));
        }
    }

    /// <summary>A request over TCP. It is refused at once by a machine without an agent, and is not answered across a partition.</summary>
    /// <returns>Null if it failed.</returns>
    public Task<T?> CallAsync<TAgent, T>(SimulatedAgent caller, IPAddress to, TimeSpan timeout, Func<TAgent, Task<T?>> handleAsync)
        where TAgent : SimulatedAgent
        where T : class => caller.Process.WhenAsync<T?>(done =>
        {
            caller.Process.After(timeout, () => done(null));
            if (Reach(caller.Machine, to) is not { } machine)
            {
                return;
            }

            if (machine.Agent is TAgent callee)
            {
                callee.Process.After(Latency, () => timeline.Spawn(RespondAsync(callee)));
            }
            else
            {
                caller.Process.After(Latency, () => done(null));
            }

            async Task RespondAsync(TAgent agent)
            {
                T? response = await handleAsync(agent);
                if (Reach(caller.Machine, to) is not null)
                {
                    caller.Process.After(Latency, () => done(response));
                }
            }
        });

    /// <summary>The peers of a server whose process has ended see its connections close.</summary>
    public void CloseConnections(Machine gone)
    {
        foreach (Machine peer in Machines.Where(peer => Reach(gone, peer.Ip) is not null))
        {
            (peer.Agent as ServerAgent)?.Process.After(Latency, () => peer.Host!.ConnectionLost(new ServerId(gone.NodeId)));
        }
    }

    void IHostWorld.Send(RaftMessage message, SenderHistory history)
    {
        if (FindServer(message.From) is { } sender
            && FindServer(message.To) is { Agent: ServerAgent receiver } target
            && ((ServerAgent)sender.Agent!).KnowsAddressOf(target)
            && Reach(sender, target.Ip) is not null
            && !LargeMessages.Drops(message))
        {
            receiver.Process.After(TimeSpan.FromMilliseconds(1), () => receiver.Receive(message, history));
        }
    }

    void IHostWorld.Schedule(long delay, Action action) => timeline.After(TimeSpan.FromTicks(delay), action);

    long IHostWorld.DurationOf(HostWork work) => random.Next(TimeSpan.FromMilliseconds(work == HostWork.Apply ? 1 : 10)).Ticks + 1;

    void IHostWorld.Died(SimulatedHost host, string reason, bool isDiskLost) =>
        throw new SimulationViolationException($"the healthy disk of {host.Id} has failed: {reason}");

    private Machine? FindServer(ServerId id) => Machines.Find(machine => machine.Agent is ServerAgent && machine.NodeId == id.Value);

    private Machine? Reach(Machine from, IPAddress to)
    {
        Machine? machine = Machines.Find(machine => machine.Ip.Equals(to));
        return machine == from || (!from.IsIsolated && machine is { IsIsolated: false }) ? machine : null;
    }
}
