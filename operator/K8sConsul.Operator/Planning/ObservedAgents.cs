namespace K8sConsul.Operator.Planning;

/// <summary>The agents as Kubernetes reports them, at one moment.</summary>
public sealed record ObservedAgents
{
    /// <summary>Includes terminating pods.</summary>
    public IReadOnlyList<AgentPod> Pods { get; init; } = [];

    /// <summary>How many nodes should have a pod.</summary>
    public int Nodes { get; init; }

    /// <summary>Whether the DaemonSet's controller has seen the newest template. Until then, no pod is known to be outdated.</summary>
    public bool IsCurrent { get; init; }

    public bool HasLeader { get; init; }

    /// <summary>The last result's <see cref="AgentRollout.UnavailableNodes"/>.</summary>
    public IReadOnlyList<string> UnavailableNodes { get; init; } = [];

    /// <summary>See <see cref="Consensus.FailedAgents"/>. Gossip notices a dead node most of a minute before Kubernetes does.</summary>
    public IReadOnlyList<string> FailedMembers { get; init; } = [];

    /// <summary>How long <see cref="Missing"/> has been above zero.</summary>
    public TimeSpan MissingFor { get; init; }

    /// <summary>The change of the pod template that has not reached all agents. Null: none, or there is nothing to fall back to.</summary>
    public Rollout? Rollout { get; init; }

    /// <summary>See <see cref="Wanted.CanaryPeriod"/>.</summary>
    public TimeSpan CanaryPeriod { get; init; }

    /// <summary>See <see cref="Wanted.RetriesRollout"/>.</summary>
    public bool IsRetried { get; init; }

    /// <summary>The change has an image that a server is to prove first.</summary>
    public bool AwaitsImage { get; init; }

    /// <summary>How long the servers have been ready, with the template that they will keep.</summary>
    public TimeSpan ServersSettledFor { get; init; }

    /// <summary>A pod stays missing. While pods are being created, some node lacks one at any moment of a large rollout.</summary>
    public bool LacksPods => MissingFor >= ServerRollout.MissingLimit && Pods.All(static pod => pod.Age >= ServerRollout.MissingLimit);

    /// <summary>How many nodes lack a pod.</summary>
    public int Missing => Math.Max(0, Nodes - Pods.DistinctBy(static pod => pod.Node, StringComparer.Ordinal).Count());
}

public sealed record AgentPod
{
    public string Name { get; init; } = "";

    public string Uid { get; init; } = "";

    /// <summary>The node that the pod was made for, even if it is not scheduled yet.</summary>
    public string Node { get; init; } = "";

    /// <summary>A terminating pod is not ready.</summary>
    public bool IsReady { get; init; }

    public bool IsOutdated { get; init; }

    public TimeSpan NotReadyFor { get; init; }

    public TimeSpan ReadyFor { get; init; }

    public TimeSpan Age { get; init; }

    /// <summary>See <see cref="ServerPod.HasCrashed"/>.</summary>
    public bool HasCrashed { get; init; }

    public int Restarts { get; init; }

    /// <summary>It crashes again and again, although it may be ready in between.</summary>
    public bool IsCrashLooping => HasCrashed && Restarts > 1 && ReadyFor < ServerPlan.LostAfter;

    public AgentTrouble Trouble { get; init; }

    /// <summary>It requests more of some resource than the outdated pods do, or another port of its node.</summary>
    public bool RequestsMore { get; init; }
}

/// <summary>Why a pod will not become ready soon.</summary>
public enum AgentTrouble
{
    /// <summary>It is ready, or starts or stops in the usual time.</summary>
    None,

    /// <summary>Its kubelet does not respond. No template can cause that.</summary>
    NodeLost,

    /// <summary>The scheduler or the kubelet finds no room for it.</summary>
    NoRoom,

    /// <summary>A container crashes or cannot be created.</summary>
    Fails,

    /// <summary>It has not been ready for a long time, and Kubernetes names no cause.</summary>
    NeverReady,
}
