namespace K8sConsul.Operator.Planning;

/// <summary>The part of <see cref="ServerPlan"/> for servers at which the operator finds no leader. Pure.</summary>
public static class QuorumPlan
{
    private const string StartOver = "delete the ConsulCluster and the servers' claims, and apply it again";
    private const string Restore = StartOver + ". Then restore a snapshot";

    public static Step Next(Wanted wanted, ServerSet servers)
    {
        Observed observed = servers.Observed;
        bool hadTime = observed.LeaderlessFor >= ServerPlan.LeaderlessLimit;

        // Without their source, relaying servers are unready and fail requests, although they have a quorum.
        if (observed is { IsDenied: false, Migration.SourceError: { } error })
        {
            string reason = $"the servers have a leader, but cannot relay: {error}. Check migration.source, and HashiCorp's servers";
            return hadTime ? new Stuck(Operations.Connect, reason) : new Wait("", reason);
        }

        // A ready server has a leader. These are no lost quorums, and must never lead to a recovery.
        int readyPods = observed.Pods.Count(static pod => pod.IsReady);
        if (hadTime && (observed.IsDenied || readyPods >= ServerPlan.Majority(observed.Replicas ?? 0)))
        {
            string cause = observed.IsDenied
                ? "the servers reject the operator's ACL token: restore its Secret, or name a management token in acl.secretName"
                : "the servers are ready, but the operator cannot query them: check NetworkPolicies, certificates and servers.config";
            return new Stuck(Operations.Connect, $"{cause}. If a Secret was replaced, set and then clear spec.hibernated");
        }

        if (!observed.IsBootstrapped && Bootstrap(wanted, servers, readyPods) is { } bootstrap)
        {
            return bootstrap;
        }

        return hadTime ? Recover(wanted, servers) : new Wait("", "the servers elect a leader");
    }

    /// <returns>Why a recovery would lose data or could not succeed, or null.</returns>
    public static string? ObjectionToRecovery(ServerSet servers) =>
        HasNoData(servers.Observed) ? "no server that responds has any data" : StopRule.ObjectionToAll(servers);

    private static bool HasNoData(Observed observed) => observed.Logs.Count > 0 && observed.Logs.All(static log => log.Index == 0);

    private static Step Recover(Wanted wanted, ServerSet servers)
    {
        Observed observed = servers.Observed;
        string? objection = ObjectionToRecovery(servers);
        if (wanted.RecoversQuorum && observed.Logs.Count > 0 && objection is null)
        {
            return ChooseSurvivor(servers);
        }

        // The leader adds a removed server again if its kubelet fails to stop it. The quorum may need it when that kubelet returns.
        if (observed.KnownReplicas > observed.Replicas)
        {
            return new CreateServers(observed.KnownReplicas, Operations.ScaleDown, "removed servers start again to restore the quorum");
        }

        if (observed.Pods.Count == 0)
        {
            return new Stuck("", "no server has a pod, perhaps because of a quota or a policy");
        }

        if (HasNoData(observed))
        {
            return observed.Logs.Count >= observed.Replicas
                ? new Stuck("", $"all servers have lost their data: {Restore}")
                : new Stuck("", $"the quorum is lost, and {objection}. If the others cannot come back, {Restore}");
        }

        const string Lost = "the quorum is lost: most servers cannot be reached or have lost their data";
        return objection is null
            ? new Stuck("", $"{Lost}. If they cannot come back, give them up with the annotation k8sconsul.io/recover-quorum")
            : new Stuck("", $"{Lost}. In a recovery, {objection}");
    }

    /// <summary>A server that is between two pods may have the newest data, so it gets the time to respond.</summary>
    private static Step ChooseSurvivor(ServerSet servers)
    {
        if (servers.All.FirstOrDefault(IsBetweenPods) is { } absent)
        {
            return new Wait(Operations.RecoverQuorum, $"the recovery waits for the new pod of {absent.Name}");
        }

        return new RecoverQuorum(servers.Observed.Logs
            .OrderByDescending(static log => log.Term).ThenByDescending(static log => log.Index)
            .ThenBy(static log => log.Name, StringComparer.Ordinal).First().Name);

        static bool IsBetweenPods(Server server) =>
            server is { State: ServerState.Stopping } or { State: ServerState.Starting, Pod: { IsPending: true, IsUnscheduled: false } };
    }

    /// <returns>Null: the servers have the data of an earlier cluster, and lack its quorum.</returns>
    private static Step? Bootstrap(Wanted wanted, ServerSet servers, int readyPods)
    {
        Observed observed = servers.Observed;
        int kept = KeptServers(observed);
        bool hasData = observed.Logs.Any(log => log.Index > 0);
        bool isEmpty = observed.Logs.Count > 0 && !hasData;
        bool runsKeptServers = observed.Replicas == kept && kept > wanted.Replicas && !isEmpty;
        if (observed.Replicas != wanted.Replicas && !runsKeptServers && readyPods == 0)
        {
            return StopRule.ObjectionToAll(servers) is { } objection
                ? new Wait(Operations.Bootstrap, objection)
                : new RestartBootstrap(wanted.Replicas);
        }

        // Only the wanted servers start at first: the other volumes may be empty, or left from a scale-down.
        bool hadTime = observed.Pods.Count == observed.Replicas && observed.Pods.All(pod => pod.NotReadyFor >= ServerPlan.LeaderlessLimit);
        bool mayHaveData = hasData || (!isEmpty && observed.Pods.All(pod => !pod.IsPending));
        if (observed.Replicas < kept && hadTime && mayHaveData)
        {
            return new CreateServers(kept, Operations.Bootstrap, $"the {kept} servers with kept volumes start, and are then scaled down");
        }

        if (hadTime && hasData)
        {
            return null;
        }

        int started = observed.Pods.Count(pod => !pod.IsDeleting && !pod.IsPending);
        string reason = $"{started} of {observed.Replicas} servers have started; they elect a leader when all see each other";

        // Their volumes may have different gossip keys from earlier attempts.
        bool isOverdue = hadTime && isEmpty && observed.Logs.Count >= observed.Replicas;
        return new Wait(
            Operations.Bootstrap, isOverdue ? $"{reason}. See their logs. They have no data, so you can {StartOver}" : reason);
    }

    /// <summary>
    /// How many servers have the volume of an earlier cluster, whose quorum may need them all. Volumes after a gap do not count: the
    /// user has deleted the data, and they are left from a scale-down.
    /// </summary>
    private static int KeptServers(Observed observed)
    {
        int count = 0;
        while (observed.Volumes.Any(
            volume => volume.Number == count && volume is { IsKept: true, IsUnbound: false, IsForeign: false, IsDeleting: false }))
        {
            count++;
        }

        return count;
    }
}
