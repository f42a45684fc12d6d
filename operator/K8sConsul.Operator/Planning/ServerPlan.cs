namespace K8sConsul.Operator.Planning;

/// <summary>Decides the next step for the servers. Pure: the same wishes and the same view give the same step.</summary>
/// <remarks>
/// No step is remembered. What was begun is seen in the next view, so an operator that stops anywhere, or a spec that changes in between, needs no
/// case of its own. The order below is the order of importance.
/// </remarks>
public static class ServerPlan
{
    /// <summary>A server that was restarted has to be well for so long before the next one is.</summary>
    public static readonly TimeSpan Stabilisation = TimeSpan.FromSeconds(5);

    /// <summary>A server that is away for longer is taken for lost, and the number of servers may change without it.</summary>
    public static readonly TimeSpan LostAfter = TimeSpan.FromMinutes(2);

    /// <summary>An election takes seconds. After this people are told that the quorum is lost.</summary>
    public static readonly TimeSpan LeaderlessLimit = TimeSpan.FromSeconds(60);

    public static Step Next(Wanted wanted, ServerSet servers)
    {
        Observed observed = servers.Observed;
        if (observed.IsTerminating)
        {
            return new Wait(Operations.Restart, "the StatefulSet is being deleted, and will be created again");
        }

        if (observed.Replicas is not { } replicas)
        {
            return VolumePlan.BeforeCreation(wanted, observed) ?? Create(wanted, observed);
        }

        if ((Resume(wanted, observed, replicas) ?? RestartPlan.Repair(wanted, servers)) is { } urgent)
        {
            return urgent;
        }

        if (observed.Consensus is { } consensus)
        {
            return WithLeader(wanted, servers, consensus, replicas);
        }

        return Canary.FailureOfOnly(servers) ?? QuorumPlan.Next(wanted, servers);
    }

    /// <summary>How many of so many voters have to agree.</summary>
    public static int Majority(int voters) => (voters / 2) + 1;

    private static CreateServers Create(Wanted wanted, Observed observed)
    {
        // Pods without a StatefulSet: it was replaced or deleted, and gets back what is there, before anything is scaled.
        int present = observed.Pods.Count == 0 ? 0 : observed.Pods.Max(pod => pod.Number) + 1;
        if (present > 0 || observed.KnownReplicas > 0)
        {
            return new CreateServers(Math.Max(present, observed.KnownReplicas), "", "the servers' StatefulSet is made again");
        }

        return observed.IsBootstrapped
            ? new CreateServers(wanted.Replicas, "", "the servers are made again, with the volumes that they had")
            : new CreateServers(wanted.Replicas, Operations.Bootstrap, $"a new cluster of {wanted.Replicas}");
    }

    /// <summary>Starts the servers that were stopped from outside, as by <c>kubectl scale</c>. They are still Raft peers.</summary>
    private static CreateServers? Resume(Wanted wanted, Observed observed, int replicas)
    {
        int known = observed.KnownReplicas > 0 ? observed.KnownReplicas : wanted.Replicas;

        // From zero, all peers start, because fewer may be no quorum. Otherwise, a scale-down may have removed the highest.
        int needed = replicas == 0 ? known : Math.Min(observed.KnownReplicas, wanted.Replicas);
        return replicas < needed ? new CreateServers(needed, Operations.Resume, $"the StatefulSet is scaled back up to {needed}") : null;
    }

    private static Step WithLeader(Wanted wanted, ServerSet servers, Consensus consensus, int replicas)
    {
        Step? scaling = ScalePlan.Next(wanted, servers, replicas);
        if (scaling is WaitForNode)
        {
            return RestartPlan.Next(wanted, servers) ?? scaling;
        }

        return scaling
            ?? Tidy(wanted, consensus, servers.Observed, replicas)
            ?? RestartPlan.Next(wanted, servers)
            ?? MissingOrRest(servers, replicas);
    }

    private static Step? Tidy(Wanted wanted, Consensus consensus, Observed observed, int replicas)
    {
        if (consensus.MinQuorum != wanted.Replicas)
        {
            return new SetMinQuorum(wanted.Replicas);
        }

        string? gone = consensus.GoneMembers.FirstOrDefault(
            name => IsOfStatefulSet(name, observed) && !observed.Pods.Any(pod => pod.Name == name) && ServerSet.NumberOf(name) >= replicas);
        if (gone is not null)
        {
            return new ForgetMember(gone);
        }

        Volume? unused = wanted.DeletesVolumes
            ? observed.Volumes.FirstOrDefault(volume => volume is { IsForeign: false, IsDeleting: false }
                && volume.Number >= replicas && !observed.Pods.Any(pod => pod.Number == volume.Number))
            : null;
        return unused is null ? null : new DeleteVolume(unused.Claim);
    }

    /// <summary>The pool can also have servers on machines, or those of another cluster.</summary>
    private static bool IsOfStatefulSet(string server, Observed observed)
    {
        static string PrefixOf(string name) => name[..(name.LastIndexOf('-') + 1)];
        return observed.Pods.Any(pod => PrefixOf(pod.Name) == PrefixOf(server));
    }

    private static Step MissingOrRest(ServerSet servers, int replicas)
    {
        int present = servers.Observed.Pods.Count(pod => pod.Number < replicas);
        if (present < replicas)
        {
            return new Wait("", $"{present} of {replicas} servers have a pod; see the Events of the StatefulSet");
        }

        if (servers.All.FirstOrDefault(static server => server.Pod is { IsReady: false }) is not { } unready)
        {
            return new Rest();
        }

        if (unready.State == ServerState.Lost && StopRule.AllowsRestarts(servers))
        {
            return new WaitForNode($"{unready.Name} is not ready");
        }

        if (unready.Number >= replicas)
        {
            return new Wait(Operations.ScaleDown, $"{unready.Name} is stopping");
        }

        // The last one of a growing cluster is no fault.
        return new Wait(unready.Peer is null ? Operations.ScaleUp : "", $"{unready.Name} is not ready");
    }
}
