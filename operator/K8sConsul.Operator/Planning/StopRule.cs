using System.Diagnostics;

namespace K8sConsul.Operator.Planning;

/// <summary>What becomes of a server that the operator stops.</summary>
public enum StopKind
{
    /// <summary>It returns in a new pod.</summary>
    Restart,

    /// <summary>It returns with an empty volume, because the user has asked for that.</summary>
    Replace,

    /// <summary>It leaves the cluster.</summary>
    Remove,

    /// <summary>All other servers stop too, so there is no quorum to keep.</summary>
    Together,
}

/// <summary>The one rule for whether a server may stop. Every step that stops a server has asked it. Pure.</summary>
/// <remarks>It protects the data first, and then the quorum.</remarks>
public static class StopRule
{
    /// <returns>Why the server must not stop now, or null.</returns>
    public static string? Objection(ServerSet servers, Server server, StopKind kind) => ForData(servers, server, kind) ?? kind switch
    {
        StopKind.Restart when server.IsDown => ForElection(servers.Observed, server.Pod!),
        StopKind.Restart => ForOthers(servers, server) ?? ForQuorumDuringRestart(servers, server),
        StopKind.Remove => servers.InTransit(except: server) ?? ForQuorumAfterRemoval(servers, server),
        StopKind.Replace or StopKind.Together => null,
        _ => throw new UnreachableException(kind.ToString()),
    };

    /// <returns>Why the servers must not all stop at once, or null.</returns>
    public static string? ObjectionToAll(ServerSet servers) =>
        servers.All.Select(server => Objection(servers, server, StopKind.Together)).FirstOrDefault(static found => found is not null);

    /// <summary>Whether the servers could take a change, without those on lost nodes.</summary>
    public static bool AllowsRestarts(ServerSet servers) =>
        servers.All.FirstOrDefault(static server => server.State == ServerState.Healthy) is { } healthy
        && Objection(servers, healthy, StopKind.Restart) is null;

    /// <summary>A copy of the data may be destroyed only while a quorum of other servers has the data and keeps running.</summary>
    private static string? ForData(ServerSet servers, Server server, StopKind kind)
    {
        if (kind == StopKind.Remove)
        {
            return server.Votes && servers.Except(server).FirstOrDefault(static other => other.LosesDataOnStop) is { } staying
                ? $"{staying.Name} needs a new volume first"
                : null;
        }

        if (kind != StopKind.Replace && !server.LosesDataOnStop)
        {
            return null;
        }

        if (kind == StopKind.Together)
        {
            return $"{server.Name} would lose its data, because {server.Volume!.Claim} is being deleted";
        }

        bool isOutsideQuorum = servers.HasLeader && server.Peer is null;
        return isOutsideQuorum || HasQuorumWithout(servers, server) ? null : $"the healthy servers other than {server.Name} are no quorum";
    }

    /// <summary>No server is ready during an election, and the election may need each one that runs.</summary>
    /// <remarks>One that has been unready for longer counts too: it may have voted all the time, on a node without a kubelet.</remarks>
    private static string? ForElection(Observed observed, ServerPod pod)
    {
        if (observed is not { IsBootstrapped: true, Consensus: null } || pod.IsPending)
        {
            return null;
        }

        bool hasJustLostLeader =
            pod.NotReadyFor < ServerPlan.LeaderlessLimit && observed.Pods.Any(static other => other is { IsReady: true, IsOutdated: true });
        return observed.LeaderlessFor < ServerPlan.LeaderlessLimit || hasJustLostLeader ? "the servers elect a leader" : null;
    }

    /// <summary>Servers restart one at a time, whatever the quorum would allow.</summary>
    private static string? ForOthers(ServerSet servers, Server server)
    {
        IEnumerable<Server> awaited = server.State == ServerState.Stopping ? servers.All : servers.Except(server);
        return awaited.Where(static other => other.State != ServerState.Lost).MaxBy(static other => other.State) switch
        {
            null or { State: ServerState.Healthy } => null,
            { State: ServerState.Missing } => ServerSet.PodMissing,
            { State: ServerState.Settling, IsVoter: true } other => $"{other.Name} has just become healthy",
            { State: ServerState.Settling or ServerState.Unreachable } other => $"{other.Name} is not a healthy voter",
            var other => $"{other.Name} is not ready",
        };
    }

    /// <summary>One or two servers tolerate no loss at all. They are restarted nevertheless, and have no leader for a moment.</summary>
    private static string? ForQuorumDuringRestart(ServerSet servers, Server server)
    {
        int size = Math.Max(servers.All.Count(static other => other.Peer is not null), servers.Observed.Replicas ?? 0);
        return size <= 2 || HasQuorumWithout(servers, server) ? null : "no further server may be missing";
    }

    private static string? ForQuorumAfterRemoval(ServerSet servers, Server server)
    {
        if (server.Peer is null)
        {
            return null;
        }

        // A removed server on a lost node may still run. It can become a voter again just before its kubelet stops it.
        bool MayReturn(Server other) => other.State == ServerState.Lost && other.Number >= server.Number;
        int voters = servers.All.Count(MayReturn) + servers.Except(server).Count(other => other.IsVoter && !MayReturn(other));
        return VotesWithout(servers, server) >= ServerPlan.Majority(voters)
            ? null
            : $"without {server.Name} too few healthy servers would stay";
    }

    private static bool HasQuorumWithout(ServerSet servers, Server server) =>
        VotesWithout(servers, server) >= ServerPlan.Majority(servers.Voters);

    private static int VotesWithout(ServerSet servers, Server server) => servers.Except(server).Count(static other => other.Votes);
}
