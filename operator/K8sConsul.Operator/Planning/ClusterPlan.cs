namespace K8sConsul.Operator.Planning;

/// <summary>Which steps of a change of the gossip key a reconcile may take.</summary>
public enum KeyringAccess
{
    /// <summary>A request about the keyring can take many seconds, and no server may be stopped on an observation of that age.</summary>
    None,

    /// <summary>A server is down, and would miss a change. The key that the members use may still be stored for new pods.</summary>
    Read,

    Change,
}

/// <summary>Everything that one reconcile decides about the servers and the stages. The reconcilers only carry it out. Pure.</summary>
/// <remarks>It is made once for each observation. A reconciler that cannot carry out its part leaves it undone.</remarks>
public sealed record ClusterPlan(ServerSet Servers, Step Step, SecurityPlan Security)
{
    /// <summary>The order in which the status lists the changes.</summary>
    private static readonly string[] _order =
    [
        Operations.ScaleDown, Operations.ChangeAcl, Operations.ChangeGossip, Operations.ChangeTls, Operations.Restart,
        Operations.ExpandVolumes, Operations.UpdateAgents, Operations.Hibernate,
    ];

    /// <summary>The step of <see cref="VolumePlan"/>, which stops no server. Null: there is none.</summary>
    public Step? VolumeStep { get; private init; }

    /// <summary>The result of <see cref="ServerRollout.Next"/>.</summary>
    public Rollout? Rollout { get; private init; }

    /// <summary>The same, for a reconcile that cannot carry out <see cref="Step"/>.</summary>
    public Rollout? RolloutWithoutStep { get; private init; }

    /// <summary>See <see cref="ServerRollout.IsEstablished"/>.</summary>
    public bool IsTemplateEstablished { get; private init; }

    /// <summary>All servers have run the quorum recovery, so it leaves the template.</summary>
    public bool EndsRecovery { get; private init; }

    public KeyringAccess Keyring { get; private init; }

    /// <summary>Why the cluster keeps running although it is to be hibernated, or null.</summary>
    public string? HibernationRefusal { get; private init; }

    /// <summary>Why the request to replace a server is refused, or null.</summary>
    public string? ReplacementRefusal { get; private init; }

    /// <summary>Why a consent to a quorum recovery would be refused now, or null.</summary>
    public string? RecoveryRefusal { get; private init; }

    /// <summary>The changes that have begun or are still to come, one for each operation, in a fixed order.</summary>
    public IReadOnlyList<Wait> Waiting { get; private init; } = [];

    /// <summary>What the status shows. A step that only tidies up does not hide a change that is still to come.</summary>
    public Step ReportedStep => Step is Rest or WaitForNode or ForgetMember or SetMinQuorum
        ? Waiting.FirstOrDefault(static change => change is not WaitForServers) ?? Step
        : Step;

    public static ClusterPlan Of(Wanted wanted, Observed observed, ObservedStages stages)
    {
        var servers = new ServerSet(observed);
        string? hibernationRefusal = wanted.IsHibernated ? HibernationRefusalOf(wanted, servers) : null;
        if (wanted.IsHibernated && hibernationRefusal is null)
        {
            const string Refusal = "the cluster is hibernated";
            ClusterPlan unchanged = Unchanged(observed, stages.Present);
            return unchanged with { Step = new Hibernate(), ReplacementRefusal = Refusal, RecoveryRefusal = Refusal };
        }

        (Step? replacement, string? replacementRefusal) = ReplacementPlan.Next(wanted, servers);
        Step step = replacement ?? ServerPlan.Next(wanted, servers);
        var security = SecurityPlan.Of(wanted.Stages, observed, stages, step);
        Rollout? rollout = ServerRollout.Next(wanted, servers, step);
        return new ClusterPlan(servers, step, security)
        {
            Rollout = rollout,
            RolloutWithoutStep = ServerRollout.Next(wanted, servers, step: null),
            IsTemplateEstablished = ServerRollout.IsEstablished(wanted, servers, rollout),

            // The observation is out of date after a step of the servers.
            VolumeStep = step is Rest or Wait or Stuck ? VolumePlan.Next(wanted, observed) : null,
            EndsRecovery = HaveAllRecovered(wanted, servers),
            Keyring = KeyringAccessOf(wanted, servers, step),
            HibernationRefusal = hibernationRefusal,
            ReplacementRefusal = replacementRefusal,
            RecoveryRefusal = RecoveryRefusalOf(servers, step),
            Waiting = Ordered(security.Changes().Concat(ChangesOfServers(wanted, servers, step))),
        };
    }

    /// <summary>The plan that changes nothing, for a paused cluster.</summary>
    public static ClusterPlan Unchanged(Observed observed, Stages present) =>
        new(new ServerSet(observed), new Rest(), new SecurityPlan(present, present, present));

    /// <summary>Adds what a reconciler waits for. That is more exact than what the plan knew about the same operation.</summary>
    public ClusterPlan WaitingFor(Wait change) => this with { Waiting = Ordered(Waiting.Prepend(change)) };

    private static Wait[] Ordered(IEnumerable<Wait> changes) =>
    [
        .. changes.DistinctBy(static change => change.Operation, StringComparer.Ordinal)
            .OrderBy(static change => Array.IndexOf(_order, change.Operation)),
    ];

    private static IEnumerable<Wait> ChangesOfServers(Wanted wanted, ServerSet servers, Step step)
    {
        if (wanted.IsHibernated)
        {
            yield return new WaitForServers(Operations.Hibernate, "the cluster is hibernated as soon as that is safe");
        }

        if (step is WaitForNode && servers.Observed.Replicas > wanted.Replicas)
        {
            yield return new WaitForServers(Operations.ScaleDown, $"the cluster is scaled down to {wanted.Replicas}");
        }

        if (RestartPlan.Due(wanted, servers) is [_, ..] due)
        {
            yield return new Wait(Operations.Restart, RestartPlan.Describe(due));
        }
    }

    /// <summary>All servers return with the present template, so a working cluster first proves it.</summary>
    private static string? HibernationRefusalOf(Wanted wanted, ServerSet servers)
    {
        // Without a Secret no new pod starts, so there can be no proof, and hibernation is the remedy.
        bool isWorking = servers is { HasLeader: true, Observed: { Replicas: > 0, HasLostSecret: false } };
        return StopRule.ObjectionToAll(servers) ?? (isWorking ? Canary.ObjectionToAny(wanted, servers)?.Reason : null);
    }

    private static KeyringAccess KeyringAccessOf(Wanted wanted, ServerSet servers, Step step)
    {
        if (!servers.HasLeader || step.IsDisruptive)
        {
            return KeyringAccess.None;
        }

        return servers.AreAllUp && !AwaitsStoppedServer(wanted, servers.Observed) ? KeyringAccess.Change : KeyringAccess.Read;
    }

    private static bool HaveAllRecovered(Wanted wanted, ServerSet servers) => servers.HasLeader
        && !AwaitsStoppedServer(wanted, servers.Observed)
        && servers.Observed.Pods.Count(static pod => pod is { IsReady: true, HasRecovery: true }) == servers.Observed.Replicas;

    /// <summary>Whether a wanted server has a volume, but is beyond the StatefulSet's replicas. It would miss what the others do.</summary>
    /// <remarks>Hibernation and an edit of the StatefulSet cause that. The servers that are stopping may still have a leader.</remarks>
    private static bool AwaitsStoppedServer(Wanted wanted, Observed observed) => observed.Volumes.Any(volume =>
        volume is { IsUnbound: false, IsDeleting: false }
        && volume.Number >= observed.Replicas
        && volume.Number < wanted.Replicas);

    /// <summary>Consent is for the outage at hand, never for a later one.</summary>
    private static string? RecoveryRefusalOf(ServerSet servers, Step step)
    {
        if (step.Operation == Operations.RecoverQuorum)
        {
            return null;
        }

        bool hasLeader = servers.HasLeader || servers.Observed.HasSignOfLeader || step.Operation == Operations.Connect;
        bool isBootstrapping = !servers.Observed.IsBootstrapped && step is not Stuck;
        return hasLeader || isBootstrapping ? "the quorum is not lost" : QuorumPlan.ObjectionToRecovery(servers);
    }
}
