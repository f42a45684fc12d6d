using K8sConsul.Operator.Forwarding;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Has the cluster DNS forward the domain to the DNS Service.</summary>
internal sealed class DnsReconciler(DnsForwarder forwarder) : ISubReconciler
{
    public string Name => "DnsForwarding";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        context.Forwarding = await forwarder.EnsureAsync(context.Layout, cancellation);
        if (context.Forwarding is { IsWarning: true } warning)
        {
            context.Warnings.Add(new Problem(warning.Reason, warning.Message));
        }
    }
}
