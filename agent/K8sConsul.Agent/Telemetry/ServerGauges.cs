using K8sConsul.Server;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;

namespace K8sConsul.Agent.Telemetry;

/// <summary><c>server.isLeader</c> and <c>state.*</c>, which every server reports.</summary>
internal static class ServerGauges
{
    public static void Register(MetricsRegistry registry, ConsulServer server, string datacenter)
    {
        var label = new MetricLabel("datacenter", datacenter);
        (ulong Index, int Count) services = default;
        registry.Gauge("server.isLeader", () => server.Raft.View.IsLeader ? 1 : 0);
        registry.Gauge("state.nodes", () => server.Store.Current.NodeCount, label);
        registry.Gauge("state.service_instances", () => server.Store.Current.ServiceInstanceCount, label);
        registry.Gauge("state.services", () => CountServices(server.Store.Current), label);

        // Counting visits every instance, so the result is kept for its index. The registry polls gauges under its lock.
        int CountServices(StateSnapshot state)
        {
            var (index, instances) = state.ServiceList();
            if (index != services.Index)
            {
                services = (index, instances.Select(static instance => instance.Service).Distinct(StringComparer.Ordinal).Count());
            }

            return services.Count;
        }
    }
}
