using System.Text.Json;
using k8s.Models;
using K8sConsul.Controllers.Election;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Mesh;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.ConfigEntries;

/// <summary>Which cluster a resource belongs to, and whether it may be written there. Pure.</summary>
/// <remarks>The operator writes with a management token, so these rules take the place of ACLs.</remarks>
public static class ResourceRules
{
    /// <summary>A cluster that runs external checks takes this one kind without a mesh.</summary>
    public static bool TakesRegistrations(ConsulCluster cluster) =>
        MeshChoice.HasMesh(cluster) || cluster is { Spec.ExternalChecks.Enabled: true, Metadata.DeletionTimestamp: null };

    public static bool TakesPeerings(ConsulCluster cluster) => cluster is { Spec.Peering.Enabled: true, Metadata.DeletionTimestamp: null };

    /// <returns>Null unless <see cref="MeshChoice"/> leaves exactly one.</returns>
    public static ConsulCluster? ClusterOf(Declaration declaration, IEnumerable<ConsulCluster> clusters, MeshClaims claims) =>
        Choose(declaration, clusters, claims).Clusters is [var only] ? only : null;

    public static SyncResult WhyUnassigned(Declaration declaration, IEnumerable<ConsulCluster> clusters, MeshClaims claims)
    {
        MeshChoice choice = Choose(declaration, clusters, claims);
        string candidates = string.Join(", ", choice.Clusters.Select(MeshChoice.NameOf));
        string named = declaration.Resource.Metadata.Annotation(MeshAnnotations.Cluster) is { } name ? $" named {name}" : "";
        if (candidates.Length == 0 && declaration.Kind.IsPeering)
        {
            return new SyncResult(
                "NoCluster",
                "this resource must be in the namespace of a ConsulCluster with spec.peering.enabled "
                + $"(global.peering.enabled in the chart), and {declaration.Key.Namespace} has none{named}");
        }

        string needed = declaration.Kind == ResourceKind.Registration ? "or spec.externalChecks.enabled" : "for this namespace";
        return candidates.Length == 0
            ? new SyncResult("NoCluster", choice.WhyHeld ?? $"no ConsulCluster{named} has spec.mesh.enabled {needed}")
            : new SyncResult("AmbiguousCluster", $"set the annotation {MeshAnnotations.Cluster} to one of {candidates}");
    }

    private static MeshChoice Choose(Declaration declaration, IEnumerable<ConsulCluster> clusters, MeshClaims claims)
    {
        V1ObjectMeta metadata = declaration.Resource.Metadata;
        ConsulCluster[] fitting = [.. clusters.Where(it => Takes(it, declaration) && MeshChoice.Allows(metadata, MeshChoice.NameOf(it)))];

        // What only its own namespace may configure, such as ProxyDefaults, can be meant for no other cluster.
        if (fitting.Length > 1 && Array.FindAll(fitting, it => IsPermitted(declaration, it)) is [var only] && IsTrusted(declaration, only))
        {
            return new MeshChoice([only]);
        }

        if (HasOrder(declaration, fitting))
        {
            return MeshChoice.Of(metadata, fitting, claims);
        }

        // A status without the cluster's name leaves the resource unassigned. It never moves.
        return new MeshChoice(Array.FindAll(fitting, it => SyncStatus.WasSynced(declaration, it)) is [var synced] ? [synced] : fitting);
    }

    /// <summary>Claims compare only the meshes of one operator, and only in the namespaces that these include.</summary>
    private static bool HasOrder(Declaration declaration, ConsulCluster[] fitting) =>
        declaration.Kind is { IsNamespaced: true, IsPeering: false }
        && Array.TrueForAll(fitting, it => it.Spec.Mesh!.Covers(declaration.Key.Namespace))
        && !fitting.Select(it => EntityClaims.OwnerOf(it.Metadata)).OfType<string>().Distinct(StringComparer.Ordinal).Skip(1).Any();

    private static bool IsPermitted(Declaration declaration, ConsulCluster cluster) =>
        IsTrusted(declaration, cluster) || WhyForbidden(declaration, MeshIdentities.Of(cluster)) is null;

    private static bool Takes(ConsulCluster cluster, Declaration declaration)
    {
        if (declaration.Kind == ResourceKind.Registration)
        {
            return TakesRegistrations(cluster);
        }

        return declaration.Kind.IsPeering
            ? TakesPeerings(cluster) && IsTrusted(declaration, cluster)
            : MeshChoice.HasMesh(cluster) && (IsTrusted(declaration, cluster) || cluster.Spec.Mesh!.Covers(declaration.Key.Namespace));
    }

    /// <summary>The resources of a cluster that must not be written, with the reasons.</summary>
    public static Dictionary<Declaration, SyncResult> Refusals(IEnumerable<Declaration> declarations, ConsulCluster cluster)
    {
        var identities = MeshIdentities.Of(cluster);
        Dictionary<Declaration, SyncResult> refusals = [];
        Dictionary<(ResourceKind, string), Declaration> claims = [];
        foreach (Declaration one in declarations.OrderBy(one => (one.Resource.Metadata.CreationTimestamp, one.Key)))
        {
            // An acceptor and a dialer of one name would be the same peering.
            (ResourceKind, string) claim = (one.Kind.IsPeering ? ResourceKind.PeeringAcceptor : one.Kind, one.Target);
            if (!one.Kind.IsSupported)
            {
                refusals[one] = new SyncResult("Unsupported", one.Kind.Description);
            }
            else if (one.Target.Length == 0)
            {
                refusals[one] = new SyncResult("InvalidSpec", one.DecodeError ?? "spec.destination.name is required");
            }
            else if (!IsTrusted(one, cluster) && WhyForbidden(one, identities) is { } reason)
            {
                refusals[one] = new SyncResult("Forbidden", reason);
            }
            else if (!claims.TryAdd(claim, one))
            {
                Declaration older = claims[claim];
                refusals[one] = new SyncResult("Duplicate", $"the older {older.Kind.Name} {older.Key} already configures \"{one.Target}\"");
            }
        }

        return refusals;
    }

    private static bool IsTrusted(Declaration declaration, ConsulCluster cluster) =>
        !declaration.Kind.IsNamespaced || declaration.Key.Namespace == cluster.Metadata.NamespaceProperty;

    private static string? WhyForbidden(Declaration declaration, MeshIdentities identities)
    {
        (string own, string service) = (declaration.Key.Namespace, declaration.Target);
        if (declaration.Kind.IsMeshWide || service is "*" or MeshIdentities.ServersService || CapturesAddresses(declaration))
        {
            return $"this resource affects the whole mesh, so it must be in the namespace of the ConsulCluster {identities.Cluster}";
        }

        return identities.NamespaceOf(service) == own
            ? null
            : $"the service \"{service}\" does not belong to the namespace {own}, whose services are named "
                + $"{identities.NameOf(own, "ACCOUNT")}. Move the resource, or grant the name in spec.mesh.identities "
                + $"of the ConsulCluster {identities.Cluster}";
    }

    /// <summary>A destination attracts the traffic of all transparent proxies to its addresses. The decoder takes any spelling.</summary>
    private static bool CapturesAddresses(Declaration declaration) =>
        declaration is { Kind.EntryKind: ConfigEntryKinds.ServiceDefaults, Resource.Spec: { ValueKind: JsonValueKind.Object } spec }
        && spec.EnumerateObject()
            .Any(field => field.Name.Replace("_", "", StringComparison.Ordinal).Equals("destination", StringComparison.OrdinalIgnoreCase));
}
