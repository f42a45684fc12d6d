using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Snapshots;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Creates the cluster's own tokens in Consul, and then takes the planned stage of ACLs.</summary>
internal sealed class AclReconciler(IConsulGateway consul, TimeProvider time) : ISubReconciler
{
    /// <summary>Its lifetime is how long a deleted token stays missing.</summary>
    private readonly ExpiringCache _ensured = new(TimeSpan.FromSeconds(30), time);

    public string Name => "Acl";

    public Workloads BlockedByFailure(ReconcileContext context) => context.AllIfNew;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterState state = context.State;
        SecurityPlan security = context.Plan.Security;
        if (security.Target.Access != context.Wanted.Stages.Access)
        {
            context.Refusals.Add(
                new Problem("AccessControlUnchanged", "acl.enabled cannot be turned off again: this cluster goes on with access control"));
        }

        if (context.AclSecret is { } secret && ServerOf(state) is { } address)
        {
            await EnsureTokensAsync(state.Layout, address, secret, cancellation);
        }

        // Pods of the next stage could not start without the Secret.
        if (context.AclSecret is not null || context.IsNew)
        {
            context.Layout = context.Layout with { Access = security.Next.Access };
        }
    }

    /// <summary>The address of a server that can write tokens, or null. A server without ACLs might be the leader.</summary>
    public static string? ServerOf(ClusterState state) =>
        state.PresentServerPods.All(pod => ClusterTokens.ModeOf(pod.Metadata) != AccessMode.Off) && state.IsPrimaryJoined
            ? state.Consul?.Address
            : null;

    public static string Description(string token, ClusterLayout layout) =>
        $"{token} of {layout.Namespace}/{layout.Name}, {TokenPolicy.DescriptionSuffix}";

    private async Task EnsureTokensAsync(ClusterLayout layout, string address, V1Secret secret, CancellationToken cancellation)
    {
        // A restored snapshot may lack the tokens.
        V1ObjectMeta cluster = layout.Cluster.Metadata;
        string? restore = cluster.Annotation(RestoreController.RestoredAnnotation);
        string version = $"{cluster.Generation} {secret.Metadata.ResourceVersion} {restore}";
        if (_ensured.Has(cluster.Uid, version))
        {
            return;
        }

        foreach ((string entry, TokenPolicy policy) in ClusterTokens.Policies(layout.Cluster.Spec))
        {
            if (entry == ClusterTokens.Metrics && secret.Entry(entry) is null)
            {
                continue;
            }

            string token = secret.RequiredEntry(entry).Trim();
            TokenPolicy wanted = policy with { MustBeOwn = layout.Cluster.Spec.Migration is not null };
            await consul.EnsureTokenAsync(address, layout.Primary, token, wanted, Description(entry, layout), cancellation);
        }

        _ensured.Set(cluster.Uid, version);
    }
}
