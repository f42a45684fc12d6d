using k8s.Models;

namespace K8sConsul.Operator.Forwarding;

/// <summary>What one reconcile found out about the cluster DNS.</summary>
/// <param name="Pods">Those of CoreDNS.</param>
public sealed record DnsObservation(ClusterDns Dns, IReadOnlyList<V1Pod> Pods, DateTime Now)
{
    /// <summary>A name of the domain has just resolved in the operator's pod.</summary>
    public bool Resolves { get; init; }

    /// <summary>The lookup got no response, but a recent one has worked with the same block. It may have gone to a dead node.</summary>
    public bool IsLookupLost { get; init; }

    /// <summary>The DNS Service should answer, so a failed lookup says something about CoreDNS.</summary>
    public bool IsConsulUp { get; init; }

    public ForwardingHistory? History { get; init; }

    public BlockEvidence Evidence { get; init; } = BlockEvidence.None;
}
