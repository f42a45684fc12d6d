using System.Globalization;

namespace K8sConsul.Operator.Planning;

/// <summary>All servers of one observation, each classified once. Pure.</summary>
public sealed class ServerSet
{
    public const string PodMissing = "a server's pod is missing (see the Events of the StatefulSet)";

    public ServerSet(Observed observed)
    {
        Observed = observed;
        List<Server> all = [];

        // A server that has lost its volume is two peers for a moment. The pod belongs to the healthy one.
        List<Peer> peers = [.. (observed.Consensus?.Peers ?? []).OrderByDescending(static peer => peer.IsHealthy)];
        foreach (ServerPod pod in observed.Pods)
        {
            Add(pod.Number, pod, peers.Find(peer => peer.Name == pod.Name));
        }

        while (peers is [var withoutPod, ..])
        {
            Add(NumberOf(withoutPod.Name), pod: null, withoutPod);
        }

        for (int number = 0; number < observed.Replicas; number++)
        {
            if (!all.Exists(server => server.Number == number))
            {
                Add(number, pod: null, peer: null);
            }
        }

        All = all;

        void Add(int number, ServerPod? pod, Peer? peer)
        {
            bool isMissing = number < observed.Replicas && !observed.Pods.Any(other => other.Number == number);
            ServerState state = isMissing ? ServerState.Missing : StateOf(pod, peer);
            all.Add(new Server(number, state, pod, peer, observed.Volumes.FirstOrDefault(volume => volume.Number == number)));
            peers.RemoveAll(other => other == peer);
        }
    }

    public Observed Observed { get; }

    /// <summary>The servers that have a pod come first, in the order of their numbers.</summary>
    public IReadOnlyList<Server> All { get; }

    public bool HasLeader => Observed.Consensus is not null;

    public int Voters => All.Count(static server => server.IsVoter);

    /// <summary>Whether each server of the StatefulSet is up.</summary>
    public bool AreAllUp => HasLeader && All.Count(static server => server is { IsUp: true, Pod: not null }) == Observed.Replicas;

    /// <summary>A server of the StatefulSet that works, but has no vote. A new one is like that for some seconds.</summary>
    public Server? WithoutVote => All.FirstOrDefault(static server => server is { IsUp: true, IsVoter: false, Pod: not null });

    public static int NumberOf(string name) =>
        int.TryParse(name.AsSpan(name.LastIndexOf('-') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? number
            : int.MaxValue;

    public IEnumerable<Server> Except(Server? server) => All.Where(other => !ReferenceEquals(other, server));

    /// <returns>Which server is starting or stopping, so that the number of servers must not change yet, or null.</returns>
    public string? InTransit(Server? except = null)
    {
        if (All.Any(static server => server.State == ServerState.Missing))
        {
            return PodMissing;
        }

        return Except(except).FirstOrDefault(static server => server.State is ServerState.Starting or ServerState.Stopping) is { } moving
            ? $"{moving.Name} is {(moving.Number < Observed.Replicas ? "not ready yet" : "stopping")}"
            : null;
    }

    /// <summary>The step that a leader needs before it stops.</summary>
    public Step TransferLeadership(string operation, string reason)
    {
        Server? next = All.Where(static server => server.Peer is { IsLeader: false, IsVoter: true, IsHealthy: true })
            .MinBy(static server => (!server.IsUp, server.Number));
        return next is null
            ? new Wait(operation, "no other server is healthy enough to lead")
            : new TransferLeadership(next.Peer!.Id, next.Name, operation, reason);
    }

    private static ServerState StateOf(ServerPod? pod, Peer? peer) => (pod, peer) switch
    {
        ({ IsLost: true }, _) => ServerState.Lost,
        ({ IsDeleting: true }, _) => ServerState.Stopping,
        ({ IsReady: false }, _) => pod.NotReadyFor < ServerPlan.LostAfter ? ServerState.Starting : ServerState.Failing,
        (_, { IsHealthy: true, IsVoter: true }) when peer.StableFor >= ServerPlan.Stabilisation => ServerState.Healthy,
        (_, { IsHealthy: true }) => ServerState.Settling,
        _ => ServerState.Unreachable,
    };
}
