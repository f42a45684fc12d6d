using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps the Secret with the ACL tokens, and changes the management token when the spec names another.</summary>
/// <remarks>Servers get the management token in their configuration, so nobody else can ever bootstrap the ACL system.</remarks>
internal sealed class AclSecretReconciler(KubeApi api, IConsulGateway consul) : ISubReconciler
{
    public string Name => "AclSecret";

    public Workloads BlockedByFailure(ReconcileContext context) => Workloads.Servers | context.AllIfNew;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterLayout layout = context.Layout;
        if (!context.Cluster.Spec.Acl.Enabled && (layout.Access == AccessStage.Off || context.IsNew))
        {
            return;
        }

        string[] entries = [ClusterTokens.Bootstrap, .. ClusterTokens.Policies(context.Cluster.Spec).Keys];
        V1Secret? found = await api.GetRetainedSecretAsync(layout, layout.AclSecretName, "acl", cancellation);

        // With a management token that works, the operator can create every other one.
        string[] ofPods = [ClusterTokens.Bootstrap, ClusterTokens.Agent, ClusterTokens.Dns, ClusterTokens.Registrator];
        if (ofPods.Any(entry => found.Entry(entry) is null) && context.State is not { Consul: not null, Token.Length: > 0 })
        {
            LostSecrets.RequireUnused(
                context,
                layout.AclSecretName,
                static pod => ClusterTokens.ModeOf(pod.Metadata) != AccessMode.Off,
                LostSecrets.FromCopy + ", or from the management token of a running server, as the manual describes");
        }

        V1Secret secret = found ?? await api.CreateRetainedSecretAsync(
            layout, layout.AclSecretName, "acl", [.. entries.Select(entry => (entry, NewToken()))], cancellation);
        bool isOwned = Ownership.IsOwned(secret, layout.Name, "acl");
        foreach (string entry in entries.Where(entry => secret.Entry(entry) is null && (isOwned || entry != ClusterTokens.Metrics)))
        {
            secret = isOwned
                ? await api.UpdateSecretAsync(secret, [(entry, NewToken())], cancellation)
                : throw Ownership.Conflict(secret, layout.Name);
        }

        string management = await ManagementTokenAsync(layout, secret, cancellation);
        string last = (secret.Entry(ClusterTokens.LastManagement) ?? secret.RequiredEntry(ClusterTokens.Bootstrap)).Trim();
        if (AclReconciler.ServerOf(context.State) is { } address)
        {
            if (management != context.State.Token)
            {
                string description = AclReconciler.Description("management", layout);
                await consul.EnsureTokenAsync(address, layout.Primary, management, TokenPolicy.GlobalManagement, description, cancellation);
                context.WaitFor(new Wait(Operations.ChangeAcl, "the servers do not accept the new token as a management token yet"));
                context.Block(Workloads.Servers);
            }
            else if (management != last && isOwned)
            {
                await api.UpdateSecretAsync(secret, [(ClusterTokens.LastManagement, management)], cancellation);
            }
        }

        context.AclSecret = secret;
    }

    private async Task<string> ManagementTokenAsync(ClusterLayout layout, V1Secret own, CancellationToken cancellation)
    {
        AclSpec acl = layout.Cluster.Spec.Acl;
        if (string.IsNullOrEmpty(acl.SecretName))
        {
            return layout.Primary is null
                ? own.RequiredEntry(ClusterTokens.Bootstrap).Trim()
                : throw new ReconcileException("TokenMissing", $"acl.secretName must name a management token of {layout.Primary}");
        }

        return (await api.GetSecretAsync(layout, acl.SecretName, cancellation)).Entry(acl.SecretKey)?.Trim() is { Length: > 0 } token
            ? token
            : throw new ReconcileException("TokenMissing", $"acl.secretName: create the Secret {acl.SecretName}, entry {acl.SecretKey}");
    }

    private static string NewToken() => Guid.NewGuid().ToString("D");
}
