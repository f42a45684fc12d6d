using System.Net;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Puts the verdicts about the instances of one cluster into the log, the metrics and the proxy's report.</summary>
internal sealed class InstanceAnnouncer(ClusterConfig config, ServiceContext service)
{
    public void Announce(LoadBalancer<Instance> balancer, InstanceChange change)
    {
        ProxyRuntime runtime = service.Runtime;
        string name = config.Destination;
        EndPoint address = AddressOf(change.Backend);
        if (change.Kind == InstanceChangeKind.Returned)
        {
            runtime.Logger.Returned(name, address, change.Reason);
            return;
        }

        if (change.Kind == InstanceChangeKind.Ejected)
        {
            runtime.Metrics.Outbound(service.Config.Service, name).Ejections.Inc();
            runtime.Logger.Ejected(name, address, change.Duration.TotalSeconds, change.Reason);
        }
        else
        {
            runtime.Logger.Retained(name, address, change.Reason);
        }

        service.Ejections.Watch(service.NameOf(config.Query), config.Query.Name, source: this, () => Describe(balancer));
    }

    private static EndPoint AddressOf(Backend backend) => ((Instance)backend).Address.EndPoint;

    private static string[] Describe(LoadBalancer<Instance> balancer) =>
    [
        .. from state in balancer.Inspect()
           where state.Cause.Length > 0
           let exception = state.EjectedFor > TimeSpan.Zero ? string.Empty : "stays in service; "
           select $"{AddressOf(state.Backend)} ({exception}{state.Cause})",
    ];
}
