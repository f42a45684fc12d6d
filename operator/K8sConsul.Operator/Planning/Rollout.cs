using System.Text.Json.Serialization;

namespace K8sConsul.Operator.Planning;

/// <summary>Which new pods of a workload get a changed template.</summary>
public enum Reach
{
    /// <summary>The workload has the last proven template, so every pod that is deleted returns with that.</summary>
    None,

    /// <summary>The workload has the changed template for one pod: the server whose turn it is, or the agents' canary.</summary>
    One,

    /// <summary>No pod has to keep the former template: the change is proven, or an only server has it.</summary>
    All,
}

/// <summary>The time from the choice of a server until its next pod exists.</summary>
/// <param name="PodUid">That of the pod which is to be stopped. Null: the server has none.</param>
public sealed record Turn(int Server, string? PodUid, DateTime Since);

/// <summary>How far a change of a workload's pod template has come. It is stored in the workload, together with both templates.</summary>
/// <remarks>Pods do not show who has deleted their predecessors, so this cannot be observed anew.</remarks>
public sealed record Rollout
{
    public Reach Reach { get; set; }

    /// <summary>Why the change was given up, or null. Only <see cref="Wanted.RetriesRollout"/> or another change ends that.</summary>
    public string? Failure { get; set; }

    /// <summary>Of agents: the spec no longer has the change, but the pods that have it cannot be replaced yet.</summary>
    public bool IsSetBack { get; set; }

    /// <summary>Whether the change must reach no further pod.</summary>
    [JsonIgnore]
    public bool IsGivenUp => Failure is not null || IsSetBack;

    /// <summary>Of servers: one has worked with the change for the canary's period, and none has crashed since.</summary>
    public bool IsProven { get; set; }

    /// <summary>Of servers: the revision of pods that have the change. Null: the StatefulSet has not had that template yet.</summary>
    public string? Revision { get; set; }

    /// <summary>Of servers: the UIDs of the pods that are older than the change. They say nothing about it.</summary>
    public IReadOnlyList<string> EarlierPods { get; set; } = [];

    /// <summary>Of servers: the numbers of those that may have the change.</summary>
    public IReadOnlyList<int> Chosen { get; set; } = [];

    public Turn? Turn { get; set; }

    /// <summary>Of agents: the DaemonSet's <c>minReadySeconds</c>, which keeps Kubernetes from going on after the canary.</summary>
    public int MinReadySeconds { get; set; }

    /// <summary>Of agents: the API server refuses the DaemonSet's present template, so it is kept from stopping any pod.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Of agents: where the one of <see cref="Failure"/> ran, or null.</summary>
    public string? FailedNode { get; set; }

    /// <summary>Of agents: a node had no pod when the canary began, so a missing pod is no fault of the change.</summary>
    public bool LackedPods { get; set; }

    /// <summary>Of agents: the nodes that had failed in gossip when the canary began, which is no fault of the change.</summary>
    public IReadOnlyList<string> FailedMembers { get; set; } = [];

    /// <summary>What the status says about a <see cref="Failure"/>.</summary>
    /// <param name="pods">"servers" or "agents".</param>
    public static string Abandonment(string pods, string failure) =>
        $"the {pods} do not get the change, because {failure}. Set the change back, or try again with the annotation "
        + ServerRollout.RetryAnnotation;
}
