using K8sConsul.Api;

namespace K8sConsul.Server.Dispatch;

/// <summary>Holds the response to a write that the primary datacenter has stored, until this datacenter can read it.</summary>
public interface IReplicaWait
{
    /// <summary>The wait is bounded, and never fails: the write has succeeded in any case.</summary>
    /// <returns>A warning for the caller if a read may still miss the write; otherwise null.</returns>
    ValueTask<string?> WaitAsync(ReplicatedData data, CancellationToken cancellationToken);
}
