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

    private const string PodMissing = "a server's pod is missing (see the Events of the StatefulSet)";

    public static Step Next(Wanted wanted, Observed observed)
    {
        if (observed.IsTerminating)
        {
            return new Wait(Operations.Restart, "the StatefulSet is being deleted, and will be created again");
        }

        if (observed.Replicas is not { } replicas)
        {
            return VolumePlan.BeforeCreation(wanted, observed) ?? Create(wanted, observed);
        }

        // A pod that does not work and would be made anew by a better template has nothing to lose, whatever the others do. Without this a
        // broken image could never be replaced by a good one.
        if (BrokenAndOutdated(observed) is { } broken)
        {
            return new RestartServer(broken.Name, broken.Uid, $"{broken.Name} does not work and is not up to date");
        }

        // Older Kubernetes versions create a claim only together with its pod.
        if (observed.Pods.FirstOrDefault(pod => LacksClaim(pod, observed)) is { } waiting)
        {
            return new RestartServer(waiting.Name, waiting.Uid, $"{waiting.Name} has no PersistentVolumeClaim");
        }

        if (observed.Consensus is not { } consensus)
        {
            return WithoutLeader(wanted, observed);
        }

        Step? scaling = Scale(wanted, observed, consensus, replicas);
        if (scaling is WaitForNode)
        {
            return Restart(wanted, observed, consensus) ?? scaling;
        }

        return scaling
            ?? Tidy(wanted, consensus, observed, replicas)
            ?? Restart(wanted, observed, consensus)
            ?? Missing(observed, consensus, replicas)
            ?? new Rest();
    }

    /// <summary>How many of so many voters have to agree.</summary>
    public static int Majority(int voters) => (voters / 2) + 1;

    /// <summary>The servers that are still to be restarted.</summary>
    public static ServerPod[] Outdated(Wanted wanted, Observed observed) =>
        [.. observed.Pods.Where(pod => pod.IsOutdated && !pod.IsLost && pod.Number >= wanted.UpdatePartition)];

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

    private static ServerPod? BrokenAndOutdated(Observed observed) =>
        observed.Pods.FirstOrDefault(pod => pod is { IsReady: false, IsOutdated: true, IsDeleting: false }
            && !IsHealthyPeer(observed.Consensus, pod.Name) && !MayBeElecting(pod, observed));

    /// <summary>No server is ready during an election, and the election may need each one that runs.</summary>
    /// <remarks>One that has been unready for longer counts too: it may have voted all the time, on a node without a kubelet.</remarks>
    private static bool MayBeElecting(ServerPod pod, Observed observed) =>
        observed is { IsBootstrapped: true, Consensus: null } && !pod.IsPending
        && (observed.LeaderlessFor < LeaderlessLimit
            || (pod.NotReadyFor < LeaderlessLimit && observed.Pods.Any(other => other is { IsReady: true, IsOutdated: true })));

    private static bool LacksClaim(ServerPod pod, Observed observed) =>
        pod is { IsUnscheduled: true, IsDeleting: false } && !observed.Volumes.Any(volume => volume.Number == pod.Number);

    private static bool IsHealthyPeer(Consensus? consensus, string name) =>
        consensus?.Peers.Any(peer => peer.Name == name && peer.IsHealthy) == true;

    private static Step WithoutLeader(Wanted wanted, Observed observed)
    {
        // A ready server has a leader. These are no lost quorums, and must never lead to a recovery.
        int readyPods = observed.Pods.Count(pod => pod.IsReady);
        if (observed.IsDenied && observed.Pods.LastOrDefault(pod => pod is { IsOutdated: true, PredatesAcls: true }) is { } early)
        {
            string reason = $"{early.Name} has ACLs, but not their management token";
            return readyPods == observed.Replicas
                ? new RestartServer(early.Name, early.Uid, reason)
                : new Wait(Operations.Restart, $"{reason}; it restarts when all servers are ready");
        }

        bool mayBeElecting = observed.IsBootstrapped && observed.LeaderlessFor < LeaderlessLimit;
        if (!mayBeElecting && readyPods == observed.Replicas
            && observed.Pods.LastOrDefault(pod => pod is { IsOutdated: true, OutlivesTls: true }) is { } late)
        {
            return new RestartServer(late.Name, late.Uid, $"{late.Name} was made with TLS, and cannot be queried since TLS is off");
        }

        if (observed.LeaderlessFor >= LeaderlessLimit && (observed.IsDenied || readyPods == observed.Replicas))
        {
            return new Stuck(Operations.Connect, observed.IsDenied
                ? "the servers reject the operator's ACL token: restore its Secret, or name a management token in acl.secretName"
                : "the servers are ready, but the operator cannot query them: check NetworkPolicies, certificates and servers.config");
        }

        if (!observed.IsBootstrapped && Bootstrap(wanted, observed, readyPods) is { } bootstrap)
        {
            return bootstrap;
        }

        if (observed.LeaderlessFor < LeaderlessLimit)
        {
            return new Wait("", "the servers elect a leader");
        }

        if (wanted.RecoversQuorum && observed.Logs.Count > 0)
        {
            return new RecoverQuorum(observed.Logs.OrderByDescending(log => log.Term).ThenByDescending(log => log.Index).ThenBy(log => log.Name, StringComparer.Ordinal).First().Name);
        }

        // The leader adds a removed server again if its kubelet fails to stop it. The quorum may need it when that kubelet returns.
        if (observed.KnownReplicas > observed.Replicas)
        {
            return new CreateServers(observed.KnownReplicas, Operations.ScaleDown, "removed servers start again to restore the quorum");
        }

        return new Stuck(
            "", "the quorum is lost: most servers cannot be reached or have lost their data. If they cannot come back, give them up with the annotation k8sconsul.io/recover-quorum");
    }

    /// <returns>Null: the servers have the data of an earlier cluster, and lack its quorum.</returns>
    private static Step? Bootstrap(Wanted wanted, Observed observed, int readyPods)
    {
        int kept = KeptServers(observed);
        bool hasData = observed.Logs.Any(log => log.Index > 0);
        bool isEmpty = observed.Logs.Count > 0 && !hasData;
        bool runsKeptServers = observed.Replicas == kept && kept > wanted.Replicas && !isEmpty;
        if (observed.Replicas != wanted.Replicas && !runsKeptServers && readyPods == 0)
        {
            return new RestartBootstrap(wanted.Replicas);
        }

        // Only the wanted servers start at first: the other volumes may be empty, or left from a scale-down.
        bool hadTime = observed.Pods.Count == observed.Replicas && observed.Pods.All(pod => pod.NotReadyFor >= LeaderlessLimit);
        bool mayHaveData = hasData || (!isEmpty && observed.Pods.All(pod => !pod.IsPending));
        if (observed.Replicas < kept && hadTime && mayHaveData)
        {
            return new CreateServers(kept, Operations.Bootstrap, $"the {kept} servers with kept volumes start, and are then scaled down");
        }

        if (kept > 0 && hadTime && hasData)
        {
            return null;
        }

        int started = observed.Pods.Count(pod => !pod.IsDeleting && !pod.IsPending);
        return new Wait(
            Operations.Bootstrap, $"{started} of {observed.Replicas} servers have started; they elect a leader when all see each other");
    }

    private static Step? Scale(Wanted wanted, Observed observed, Consensus consensus, int replicas)
    {
        if (replicas < wanted.Replicas)
        {
            return AddOne(observed, consensus, replicas);
        }

        return replicas > wanted.Replicas ? RemoveLast(observed, consensus, replicas) : null;
    }

    /// <summary>One after the other: each has to become a voter before the next one comes, or an outage would find most of them without data.</summary>
    private static Step AddOne(Observed observed, Consensus consensus, int replicas)
    {
        int voters = consensus.Peers.Count(peer => peer.IsVoter);
        int healthy = consensus.Peers.Count(peer => peer is { IsVoter: true, IsHealthy: true });
        if (Returning(observed, except: null) is { } returning)
        {
            return new Wait(Operations.ScaleUp, returning);
        }

        if (observed.Pods.FirstOrDefault(pod => !pod.IsLost && !consensus.Peers.Any(peer => peer.IsVoter && peer.Name == pod.Name))
            is { } joining)
        {
            return new Wait(Operations.ScaleUp, $"{joining.Name} is not a voter yet");
        }

        if (observed.NextServerLacks is { } missing)
        {
            return new Wait(Operations.ScaleUp, $"server {replicas + 1} needs {missing}");
        }

        return healthy + 1 >= Majority(voters + 1)
            ? new AddServer(replicas + 1, $"server {replicas + 1}")
            : new Wait(Operations.ScaleUp, "too few servers are healthy to add another");
    }

    /// <summary>Out of the consensus first, then the pod: the other order would count a server that is gone.</summary>
    private static Step RemoveLast(Observed observed, Consensus consensus, int replicas)
    {
        int number = replicas - 1;
        string name = observed.Pods.FirstOrDefault(pod => pod.Number == number)?.Name ?? "";
        if (name.Length == 0 && observed.Pods.Count == number && observed.Pods.All(pod => pod.IsReady)
            && !consensus.Peers.Any(peer => NumberOf(peer.Name) >= number))
        {
            // Undoes a scale-up whose pod was never admitted, by a quota for example.
            return new RemoveServer(name, null, number, $"server {replicas} never started");
        }

        if (Returning(observed, except: name) is { } returning)
        {
            return new Wait(Operations.ScaleDown, returning);
        }

        // A server that outlived its removal was added again, and autopilot keeps it for the sake of the former number of servers.
        IEnumerable<Peer> surplus = consensus.Peers.Where(peer => NumberOf(peer.Name) > number && NumberOf(peer.Name) < int.MaxValue);
        if (surplus.FirstOrDefault(peer => !peer.IsHealthy && !observed.Pods.Any(pod => pod.Name == peer.Name)) is { } dead)
        {
            return new RemoveServer(dead.Name, dead.Id, replicas, $"{dead.Name} has stopped, but is still a peer");
        }

        Peer? leaving = consensus.Peers.FirstOrDefault(peer => peer.Name == name && name.Length > 0);
        if (leaving is null)
        {
            return new RemoveServer(name, null, number, $"server {replicas} is in no consensus any more");
        }

        // A removed server on a lost node may still run. It can become a voter again just before its kubelet stops it.
        string[] removed = [.. observed.Pods.Where(pod => pod.IsLost && pod.Number >= number).Select(pod => pod.Name)];
        Peer[] staying = [.. consensus.Peers.Where(peer => peer != leaving && peer.IsVoter && !removed.Contains(peer.Name))];
        if (staying.Count(peer => peer.IsHealthy && !IsLost(peer, observed)) < Majority(staying.Length + removed.Length))
        {
            string reason = $"without {name} too few healthy servers would stay";
            return Unwell(observed, consensus) is null ? new WaitForNode(reason) : new Wait(Operations.ScaleDown, reason);
        }

        return leaving.IsLeader
            ? Transfer(observed, consensus, Operations.ScaleDown, $"{name} leads and is to go")
            : new RemoveServer(name, leaving.Id, number, $"{name} is no longer wanted");
    }

    /// <summary>Whether a server is away that will probably be back: the next one has to wait for it.</summary>
    private static string? Returning(Observed observed, string? except)
    {
        if (LacksPod(observed))
        {
            return PodMissing;
        }

        IEnumerable<ServerPod> unready = observed.Pods.Where(pod => !pod.IsReady && !pod.IsLost && pod.Name != except);
        return unready.FirstOrDefault(pod => pod.NotReadyFor < LostAfter) is { } pod
            ? $"{pod.Name} is {(pod.Number < observed.Replicas ? "not ready yet" : "stopping")}"
            : null;
    }

    private static Step? Tidy(Wanted wanted, Consensus consensus, Observed observed, int replicas)
    {
        if (consensus.MinQuorum != wanted.Replicas)
        {
            return new SetMinQuorum(wanted.Replicas);
        }

        string? gone = consensus.GoneMembers.FirstOrDefault(name => !observed.Pods.Any(pod => pod.Name == name) && NumberOf(name) >= replicas);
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

    private static Step? Restart(Wanted wanted, Observed observed, Consensus consensus)
    {
        ServerPod[] outdated = Outdated(wanted, observed);
        if (outdated.Length == 0)
        {
            return null;
        }

        if (Unwell(observed, consensus) is { } reason)
        {
            return new Wait(Operations.Restart, $"{reason}; {outdated.Length} servers are still to be restarted");
        }

        string? leader = consensus.Peers.FirstOrDefault(peer => peer.IsLeader)?.Name;
        if (outdated.Where(pod => pod.Name != leader).MaxBy(pod => pod.Number) is { } follower)
        {
            return new RestartServer(follower.Name, follower.Uid, $"{follower.Name} is not up to date");
        }

        ServerPod last = outdated[0];
        if (consensus.Peers.Count(peer => peer.IsVoter) > 1)
        {
            return Transfer(observed, consensus, Operations.Restart, $"{last.Name} leads and is the last to be restarted");
        }

        return observed.AreAgentsRolling
            ? new Wait(Operations.Restart, $"{last.Name} is the only server, and restarts after the agents")
            : new RestartServer(last.Name, last.Uid, $"{last.Name} is not up to date, and there is no other server");
    }

    /// <summary>Why no server may be stopped now, or null.</summary>
    private static string? Unwell(Observed observed, Consensus consensus)
    {
        if (observed.Pods.FirstOrDefault(pod => !pod.IsLost && (!pod.IsReady || pod.IsDeleting)) is { } pod)
        {
            return $"{pod.Name} is not ready";
        }

        if (LacksPod(observed))
        {
            return PodMissing;
        }

        IEnumerable<Peer> present = consensus.Peers.Where(peer => !IsLost(peer, observed));
        if (present.FirstOrDefault(peer => !peer.IsHealthy || !peer.IsVoter || peer.StableFor < Stabilisation) is { } peer)
        {
            return peer.IsHealthy && peer.IsVoter ? $"{peer.Name} has just become healthy" : $"{peer.Name} is not a healthy voter";
        }

        // One or two servers tolerate no loss at all; they are restarted nevertheless, and there is no leader for a moment.
        int servers = Math.Max(consensus.Peers.Count, observed.Replicas ?? 0);
        int lostVotes = consensus.Peers.Count(peer => peer is { IsVoter: true, IsHealthy: true } && IsLost(peer, observed));
        return servers > 2 && consensus.FailureTolerance - lostVotes < 1 ? "no further server may be missing" : null;
    }

    /// <summary>The pod of a removed server stays for as long as its node is lost, and must not stand in for a missing one.</summary>
    private static bool LacksPod(Observed observed) => observed.Pods.Count(pod => pod.Number < observed.Replicas) < observed.Replicas;

    private static bool IsLost(Peer peer, Observed observed) => observed.Pods.Any(pod => pod.IsLost && pod.Name == peer.Name);

    private static Step? Missing(Observed observed, Consensus consensus, int replicas)
    {
        if (LacksPod(observed))
        {
            int present = observed.Pods.Count(pod => pod.Number < replicas);
            return new Wait("", $"{present} of {replicas} servers have a pod; see the Events of the StatefulSet");
        }

        if (observed.Pods.FirstOrDefault(pod => !pod.IsReady) is not { } pod)
        {
            return null;
        }

        if (pod.IsLost && Unwell(observed, consensus) is null)
        {
            return new WaitForNode($"{pod.Name} is not ready");
        }

        if (pod.Number >= replicas)
        {
            return new Wait(Operations.ScaleDown, $"{pod.Name} is stopping");
        }

        // The last one of a growing cluster is no fault.
        bool isNew = !consensus.Peers.Any(peer => peer.Name == pod.Name);
        return new Wait(isNew ? Operations.ScaleUp : "", $"{pod.Name} is not ready");
    }

    public static Step Transfer(Observed observed, Consensus consensus, string operation, string reason)
    {
        Peer? next = consensus.Peers.Where(peer => peer is { IsLeader: false, IsVoter: true, IsHealthy: true })
            .MinBy(peer => (IsLost(peer, observed), NumberOf(peer.Name)));
        return next is null ? new Wait(operation, "no other server is healthy enough to lead") : new TransferLeadership(next.Id, next.Name, operation, reason);
    }

    private static int NumberOf(string name) =>
        int.TryParse(name.AsSpan(name.LastIndexOf('-') + 1), System.Globalization.NumberStyles.None, System.Globalization.CultureInfo.InvariantCulture, out int number)
            ? number
            : int.MaxValue;
}
