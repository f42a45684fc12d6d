using K8sConsul.Entities;

namespace K8sConsul.Operator.Objects;

/// <summary>Namespaces that a cluster's mesh has begun to include at one time.</summary>
/// <param name="Cluster">NAMESPACE/NAME, so that a cluster that is deleted and applied again keeps its claims.</param>
/// <param name="Namespaces">Null for all.</param>
/// <param name="Rank">An earlier claim has a lower one. It is equal for claims whose order the operator has not seen.</param>
/// <param name="EndedAt">Since when the cluster is deleted or has no mesh.</param>
/// <param name="HasLapsed">Later claims have taken over meanwhile, so both meshes may have pods in these namespaces.</param>
public sealed record MeshClaim(
    string Cluster, IReadOnlyList<string>? Namespaces, int Rank, DateTimeOffset? EndedAt = null, bool HasLapsed = false)
{
    public bool Covers(string inNamespace) => Namespaces?.Contains(inNamespace, StringComparer.Ordinal)
        ?? !MeshSpec.SystemNamespaces.Contains(inNamespace, StringComparer.Ordinal);

    /// <summary>Whether this claim would get one of the other's namespaces if that one ended.</summary>
    public bool Succeeds(MeshClaim other) => EndedAt is null && Rank >= other.Rank && Overlaps(other);

    public bool Overlaps(MeshClaim other) =>
        Cluster != other.Cluster && ((Namespaces ?? other.Namespaces)?.Any(name => Covers(name) && other.Covers(name)) ?? true);
}
