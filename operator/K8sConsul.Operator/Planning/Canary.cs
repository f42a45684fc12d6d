namespace K8sConsul.Operator.Planning;

/// <summary>The first server proves a template before the second gets it. Pure.</summary>
/// <remarks>The pods are the evidence: their age, their time of readiness and the last end of their container.</remarks>
public static class Canary
{
    /// <param name="next">The server that would get the template.</param>
    /// <returns>What it has to wait for, or null.</returns>
    public static Wait? Objection(Wanted wanted, ServerSet servers, Server next)
    {
        // A new cluster has nothing to lose, and a recovery needs all servers to run its template.
        if (next.Pod is not { IsOutdated: true } pod
            || servers.Observed is { IsBootstrapped: false } or { IsRecovering: true, Consensus: null })
        {
            return null;
        }

        Rollout? rollout = servers.Observed.Rollout;
        if (rollout?.Failure is { } failure && !wanted.RetriesRollout)
        {
            return new RolloutAbandoned(failure);
        }

        // Without a leader, the quorum may need the change. A pod that lacks a node for another reason must not hold it back.
        Server[] updated =
        [
            .. servers.All.Where(server => server.Pod is { IsOutdated: false, IsDeleting: false, IsLost: false }
                && (servers.HasLeader || !server.Pod.IsUnscheduled || server.Pod.Placement != pod.Placement)),
        ];

        // An older pod has the template because a change was set back. Its crash of long ago must not prevent that.
        Server[] canaries = rollout is null
            ? [.. updated.Where(server => server.Pod!.Age <= pod.Age || FailsWhereOtherWorks(server.Pod, pod, wanted))]
            : [.. updated.Intersect(Of(servers))];
        Server? crashed = Array.Find(canaries, static server => server.Pod!.HasCrashed);

        // A pod that waits for a cordoned node would start with the failed change as soon as the node returns.
        if (HasNothingToLose(pod, canaries) && (rollout is null || crashed is null))
        {
            return null;
        }

        if (crashed is not null)
        {
            return StoppedBy(crashed);
        }

        if (canaries.Length == 0)
        {
            return WaitForFirst(servers);
        }

        // Fewer than three servers lose their leader with each crash, so beside a crash loop no canary stays ready for long.
        // A server whose claim is being deleted cannot be restarted to end that loop.
        bool interruptsQuorum = servers.Voters < 3 && pod.HasCrashed && pod.ReadyFor < wanted.CanaryPeriod && next.LosesDataOnStop;
        return Array.Exists(updated, server => Proves(server, wanted.CanaryPeriod, servers.HasLeader && !interruptsQuorum))
            ? null
            : WaitForProof(wanted, canaries[0]);
    }

    /// <summary>The servers that have the present template, and have got it since the rollout began.</summary>
    public static Server[] Of(ServerSet servers) =>
    [
        .. servers.All.Where(server => server.Pod is { IsOutdated: false, IsDeleting: false, IsLost: false } pod
            && servers.Observed.Rollout?.EarlierPods.Contains(pod.Uid, StringComparer.Ordinal) != true),
    ];

    public static Server[] Crashed(ServerSet servers) => Array.FindAll(Of(servers), static server => server.Pod!.HasCrashed);

    /// <summary>Whether a server has worked with the present template, and with a leader, for the canary's period.</summary>
    public static bool HasProof(Wanted wanted, ServerSet servers) => servers.All.Any(server =>
        server.Pod is { IsOutdated: false, IsDeleting: false } && Proves(server, wanted.CanaryPeriod, hasLeader: true));

    /// <summary>For a step that gives the template to all pods at once.</summary>
    public static Wait? ObjectionToAny(Wanted wanted, ServerSet servers) =>
        servers.All.Select(server => Objection(wanted, servers, server)).FirstOrDefault(static found => found is not null);

    /// <summary>A new server waits for the same proof as an outdated one, also if an only server has the change already.</summary>
    public static Wait? ObjectionToNew(Wanted wanted, ServerSet servers)
    {
        if (servers.Observed.Rollout is { Reach: Reach.All, IsProven: false } && Of(servers) is [var only])
        {
            return FailureOfOnly(servers) ?? WaitForProof(wanted, only);
        }

        return ObjectionToAny(wanted, servers);
    }

    /// <summary>An only server is a canary too, although no other one waits for it.</summary>
    public static RolloutStopped? FailureOfOnly(ServerSet servers) =>
        servers.Observed is { Replicas: 1, Rollout: not null } && Crashed(servers) is [var only] ? StoppedBy(only) : null;

    /// <summary>Whether a server has an earlier change that did not reach all servers. It is the canary of the next change too.</summary>
    public static bool HasUnfinishedChange(ServerSet servers, Server server) =>
        server.Pod!.Revision != servers.Observed.Pods.Where(static pod => !pod.IsLost).MaxBy(static pod => pod.Age)?.Revision;

    /// <summary>The record of a rollout is lost with the StatefulSet, and after a drain its canary is older than the others.</summary>
    private static bool FailsWhereOtherWorks(ServerPod updated, ServerPod outdated, Wanted wanted) =>
        updated.HasCrashed && updated.ReadyFor < wanted.CanaryPeriod && outdated is { IsReady: true, HasCrashed: false };

    /// <summary>A container that has just crashed may be back in seconds, so it is not given up for a template that fails too.</summary>
    private static bool HasNothingToLose(ServerPod pod, Server[] canaries)
    {
        bool isTemplateSuspect = Array.Exists(canaries, static server => server.Pod is { HasCrashed: true } or { CannotStart: true });
        return pod.NotReadyFor >= ServerPlan.LostAfter ? pod.IsPending || pod.CannotStart : pod.CannotStart && !isTemplateSuspect;
    }

    private static RolloutStopped StoppedBy(Server crashed) => new(crashed.Name, crashed.LosesDataOnStop);

    private static Wait WaitForProof(Wanted wanted, Server canary) =>
        new(Operations.Restart, $"{canary.Name} must work with the change for {wanted.CanaryPeriod.TotalSeconds:0} s first");

    /// <summary>A server that is between two pods will be the canary.</summary>
    private static Wait? WaitForFirst(ServerSet servers) =>
        servers.All.FirstOrDefault(static server => server.State is ServerState.Stopping or ServerState.Missing) is { } first
            ? new Wait(Operations.Restart, $"{first.Name} gets the change first")
            : null;

    /// <summary>Without a leader no server is ready, and the change may be what brings the quorum back. Running is then enough.</summary>
    private static bool Proves(Server server, TimeSpan period, bool hasLeader) => hasLeader
        ? server.IsUp && server.Pod!.ReadyFor >= period
        : !server.Pod!.IsPending && server.Pod.Age >= period;
}
