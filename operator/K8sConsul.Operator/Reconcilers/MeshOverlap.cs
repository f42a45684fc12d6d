using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Tells a cluster that <see cref="MeshChoice"/> does not give it some of the namespaces of its mesh. Pure.</summary>
internal static class MeshOverlap
{
    /// <summary>A cluster has this condition only while it is true.</summary>
    public const string Condition = "MeshOverlap";

    /// <summary>Stands for the namespaces that no mesh lists.</summary>
    private const string Unlisted = "*";

    /// <param name="clusters">Those of this installation.</param>
    public static Problem? Of(ConsulCluster cluster, IEnumerable<ConsulCluster> clusters, MeshClaims claims)
    {
        string own = MeshChoice.NameOf(cluster);
        ConsulCluster[] others = [.. clusters.Where(other => MeshChoice.HasMesh(other) && MeshChoice.NameOf(other) != own)];
        if (!MeshChoice.HasMesh(cluster) || others is [])
        {
            return null;
        }

        IEnumerable<string> names = cluster.Spec.Mesh!.Namespaces ?? others.SelectMany(it => it.Spec.Mesh!.Namespaces ?? [])
            .Concat(claims.All.SelectMany(claim => claim.Namespaces ?? [])).Prepend(Unlisted);
        foreach (string name in names.Where(name => cluster.Spec.Mesh!.Covers(name)))
        {
            var metadata = new V1ObjectMeta { NamespaceProperty = name };
            ConsulCluster[] chosen = MeshChoice.Of(metadata, MeshChoice.Covering(name, others.Append(cluster)), claims).Clusters;
            if (chosen.Select(MeshChoice.NameOf).FirstOrDefault(other => other != own) is { } rival)
            {
                string effect = chosen.Length == 1 ? "belong to that one, and this injectByDefault does not apply" : "join neither";
                return new Problem(
                    Condition,
                    $"the mesh of the ConsulCluster {rival} includes namespaces of this mesh. New pods, Gateways and resources there "
                    + $"{effect}: limit spec.mesh.namespaces, or give them the annotation {MeshAnnotations.Cluster}: {own}");
            }
        }

        return null;
    }
}
