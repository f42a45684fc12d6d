using K8sConsul.Entities;
using K8sConsul.Mesh;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Finds the ServiceRouters that a Gateway applies after its own rules. Only warnings depend on them. Pure.</summary>
internal static class BackendRouters
{
    /// <summary>The resources that the operator writes to the Gateway's mesh. Each is for another service.</summary>
    public static Declaration[] Of(GatewayPlan plan)
    {
        GatewayApiInput input = plan.Input;
        ConsulCluster? cluster = input.Clusters.FirstOrDefault(it => MeshChoice.NameOf(it) == plan.Mesh?.Identities.Cluster);
        if (cluster is null || !MeshChoice.HasMesh(cluster))
        {
            return [];
        }

        var services = plan.Model.Backends.SelectMany(backend => backend.RoutedServices()).ToHashSet(StringComparer.Ordinal);
        Declaration[] declared =
        [
            .. input.Routers.Where(one => services.Contains(one.Key.Name))
                .OrderBy(one => one.Key)
                .Select(one => new Declaration(ResourceKind.Router, one.Value))
                .Where(router => !router.IsDeleting && ResourceRules.ClusterOf(router, input.Clusters, input.Claims) == cluster),
        ];
        return [.. declared.Except(ResourceRules.Refusals(declared, cluster).Keys)];
    }

    /// <summary>It may compile regular expressions.</summary>
    public static IEnumerable<ServiceRouterEntry> EntriesOf(GatewayPlan plan) => Of(plan).Select(EntryOf).OfType<ServiceRouterEntry>();

    /// <returns>Null if the spec is invalid, which the resource's own condition Synced reports.</returns>
    private static ConfigEntry? EntryOf(Declaration router)
    {
        try
        {
            return SpecTranslation.ToEntry(router);
        }
        catch (ReconcileException)
        {
            return null;
        }
    }
}
