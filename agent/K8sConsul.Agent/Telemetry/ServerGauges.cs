using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;
using K8sConsul.Metrics;
using K8sConsul.Server;
using K8sConsul.Server.Usage;

namespace K8sConsul.Agent.Telemetry;

/// <summary><c>server.isLeader</c> and <c>state.*</c>, which every server reports.</summary>
internal static class ServerGauges
{
    public static void Register(MetricsRegistry registry, ConsulServer server, string datacenter)
    {
        var label = new MetricLabel("datacenter", datacenter);
        registry.Gauge("server.isLeader", () => server.Raft.View.IsLeader ? 1 : 0);
        registry.Gauge("state.nodes", () => server.Store.Current.NodeCount, label);
        registry.Gauge("state.service_instances", () => server.Store.Current.ServiceInstanceCount, label);
        registry.Gauge("state.services", () => Usage().Services, label);
        foreach (string kind in Usage().ConnectServiceInstances.Keys)
        {
            registry.Gauge("state.connect_instances", () => Usage().ConnectServiceInstances[kind], label, new("kind", kind));
        }

        foreach (string kind in ConfigEntryKinds.Names)
        {
            registry.Gauge(
                "state.config_entries", () => server.Store.Current.ConfigEntries(kind).Entries.Count(), label, new("kind", kind));
        }

        ServiceUsage Usage() => UsageEndpoints.Count(server.Store.Current);
    }
}
