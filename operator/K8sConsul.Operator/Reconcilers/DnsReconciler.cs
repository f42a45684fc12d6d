using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Outcomes;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Has the cluster DNS forward the domain to the DNS Service.</summary>
internal sealed class DnsReconciler(DnsForwarder forwarder) : ISubReconciler
{
    public string Name => "DnsForwarding";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        // If this step throws, the last known outcome stands.
        ReportOutcome(context, ForwardingState.Of(context.Cluster));

        ClusterState state = context.State;
        bool isConsulUp = state.Consul is not null && (state.Agents is null || state.AgentPods.Any(ClusterReader.IsReady));
        context.Reports.Forwarding = await forwarder.EnsureAsync(context.Layout, isConsulUp, cancellation);
        ReportOutcome(context, context.Reports.Forwarding);
        if (context.Reports.Forwarding is { IsWarning: true } warning)
        {
            context.Warnings.Add(new Problem(warning.Reason, warning.Summary));
        }
    }

    private static void ReportOutcome(ReconcileContext context, ForwardingState? state) =>
        context.Outcomes[JobKinds.DnsForwarding] = state?.IsBrokenFor(context.Cluster) == true ? state.Message : null;
}
