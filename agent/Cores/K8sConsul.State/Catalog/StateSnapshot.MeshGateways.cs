using K8sConsul.Mesh;
using K8sConsul.State.Watching;

namespace K8sConsul.State;

/// <content>Mesh gateways, which callers find by their kind, whatever their names are.</content>
public sealed partial class StateSnapshot
{
    /// <summary>The names of the proxies whose registrations set the mesh gateway mode <c>local</c>.</summary>
    public IEnumerable<string> LocalGatewayUsers() => _tables.All(Schema.Derived.LocalGatewayUsers).Select(static row => row.Value);

    /// <summary>Only a change to a service that has a mesh gateway among its instances wakes <paramref name="watches"/>.</summary>
    public (ulong Index, IReadOnlyList<HealthRecord> Instances) MeshGatewayHealth(WatchSet? watches = null)
    {
        // The index of a service would go back when its last gateway leaves.
        ulong index = HealthIndex();
        IEnumerable<HealthRecord> gateways = _tables.All(Schema.Derived.MeshGatewayNames, watches)
            .Select(static row => row.Value)
            .Distinct(StringComparer.OrdinalIgnoreCase)
            .SelectMany(name => ServiceHealth(name, watches).Instances)
            .Where(static health => health.Service.Kind == ServiceKinds.MeshGateway);
        return (index, [.. gateways]);
    }
}
