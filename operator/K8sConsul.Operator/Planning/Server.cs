namespace K8sConsul.Operator.Planning;

/// <summary>The one classification of a server, from what Kubernetes and Consul say about it. Later values are worse.</summary>
public enum ServerState
{
    /// <summary>Its pod is ready, and it has been a healthy voter for <see cref="ServerPlan.Stabilisation"/>.</summary>
    Healthy,

    /// <summary>It follows the leader, but has no vote yet, or has only just become healthy.</summary>
    Settling,

    /// <summary>The leader does not find it healthy, or there is no leader. Kubernetes has noticed nothing.</summary>
    Unreachable,

    /// <summary>Its pod is not ready, and will probably be soon.</summary>
    Starting,

    /// <summary>Its pod has not been ready for <see cref="ServerPlan.LostAfter"/>, on a node that responds.</summary>
    Failing,

    Stopping,

    /// <summary>The StatefulSet should have a pod for it, and has none.</summary>
    Missing,

    /// <summary>See <see cref="ServerPod.IsLost"/>.</summary>
    Lost,
}

/// <summary>A server's pod, Raft peer and volume. Each of them may be absent.</summary>
/// <param name="Number">Its ordinal, or <see cref="int.MaxValue"/> for a peer whose name has none.</param>
public sealed record Server(int Number, ServerState State, ServerPod? Pod, Peer? Peer, Volume? Volume)
{
    public string Name => Pod?.Name ?? Peer?.Name ?? $"server {Number + 1}";

    public bool IsLeader => Peer is { IsLeader: true };

    public bool IsVoter => Peer is { IsVoter: true };

    /// <summary>Kubernetes and the leader agree that it works. Each of them notices some failures long before the other.</summary>
    public bool IsUp => State is ServerState.Healthy or ServerState.Settling;

    /// <summary>Kubernetes and the leader agree that it does not work, and its pod is not being deleted yet.</summary>
    public bool IsDown => Pod is { IsReady: false, IsDeleting: false } && Peer is not { IsHealthy: true };

    /// <summary>Whether a step may rely on its vote.</summary>
    public bool Votes => IsUp && IsVoter;

    /// <summary>Its claim is being deleted, and Kubernetes keeps the volume only for as long as this pod exists.</summary>
    public bool LosesDataOnStop => this is { Volume.IsDeleting: true, Pod: { IsDeleting: false, IsUnscheduled: false } };
}
