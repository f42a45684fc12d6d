using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Has the cluster DNS forward the domain to the DNS Service.</summary>
internal sealed class DnsReconciler(KubeApi api, DnsForwarder forwarder) : ISubReconciler
{
    public string Name => "DnsForwarding";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterLayout layout = context.Layout;
        V1Service? service = await api.GetAsync(KubeResources.Services, layout.Namespace, layout.DnsName, cancellation);
        if (context.Cluster.Spec.Dns.Enabled && service is not null && !Ownership.IsOwned(service, layout.Name, "dns"))
        {
            await forwarder.RemoveAsync(layout, cancellation);
            context.Forwarding = new ForwardingState(false, "NameConflict", Ownership.Conflict(service, layout.Name).Message);
            return;
        }

        context.Forwarding = await forwarder.EnsureAsync(layout, cancellation);
        if (context.Forwarding is { IsWarning: true } warning)
        {
            context.Warnings.Add(new Problem(warning.Reason, warning.Message));
        }
    }
}
