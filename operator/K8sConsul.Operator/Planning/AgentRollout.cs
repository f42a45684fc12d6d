namespace K8sConsul.Operator.Planning;

/// <summary>How far the agents have their template, and what to do about it. The result of <see cref="RolloutPlan"/>.</summary>
public sealed record AgentRollout
{
    /// <summary>Keeps the status small. A node beyond it is judged without its history.</summary>
    public const int UnavailableNodesMax = 200;

    /// <summary>Of a cluster without a DaemonSet.</summary>
    public static AgentRollout None { get; } = new();

    /// <summary>The pods that the operator deletes now.</summary>
    public IReadOnlyList<AgentPod> Replace { get; init; } = [];

    /// <summary>Pods that fail because of their node. Nothing waits for them.</summary>
    public IReadOnlyList<AgentPod> Away { get; init; } = [];

    /// <summary>Pods that may fail because of the template. They stop the rollout.</summary>
    public IReadOnlyList<AgentPod> Blamed { get; init; } = [];

    /// <summary>The names of the pods that a stage does not wait for: those that are away, and those that have long been unready.</summary>
    public IReadOnlySet<string> Absent { get; init; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>How many pods are ready, with any template.</summary>
    public int Ready { get; init; }

    /// <summary>How many pods have an earlier template, and are not away.</summary>
    public int Outdated { get; init; }

    /// <summary>How many pods start, stop or are missing, and are neither away nor blamed.</summary>
    public int Starting { get; init; }

    /// <summary>An agent is ready with the template, and no working agent is left to replace.</summary>
    public bool IsRolledOut { get; init; }

    /// <summary>A new agent cannot become ready without a server, so an only server must keep running.</summary>
    public bool HoldsOnlyServer { get; init; }

    /// <summary>The nodes whose agent failed independently of a rollout, and has not been ready since. The status keeps them.</summary>
    public IReadOnlyList<string> UnavailableNodes { get; init; } = [];

    /// <summary>See <see cref="ObservedAgents.LacksPods"/>.</summary>
    public bool LacksPods { get; init; }

    /// <summary>The result of <see cref="AgentCanary.Next"/>.</summary>
    public Rollout? Progress { get; init; }

    /// <summary>What a change waits for before the first agent gets it, or null.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Whether the wanted template works, and so can be the one to fall back to during the next change.</summary>
    public bool IsEstablished { get; init; }

    /// <summary>A canary that is the only agent must prove its template too, before the next stage of a change relies on it.</summary>
    public bool IsComplete => IsRolledOut && Starting == 0 && Progress is null or { Reach: Reach.All };

    public bool IsStopped => Blamed.Count > 0 && Outdated > 0;

    public bool IsAbsent(string pod) => Absent.Contains(pod);

    /// <summary>The state after the DaemonSet was changed. The new template is not blamed for a node that is away already.</summary>
    public AgentRollout BeforeNewTemplate() => this with
    {
        Replace = [],
        Blamed = [],
        IsRolledOut = false,
        HoldsOnlyServer = true,
        UnavailableNodes =
            [.. UnavailableNodes.Union(Away.Select(static pod => pod.Node), StringComparer.Ordinal).Take(UnavailableNodesMax)],
    };
}
