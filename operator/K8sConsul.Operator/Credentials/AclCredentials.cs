using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>Plans the Secret with the ACL tokens, their creation in Consul, and the stage of ACLs.</summary>
/// <remarks>Servers get the management token in their configuration, so nobody else can ever bootstrap the ACL system.</remarks>
internal static class AclCredentials
{
    /// <summary>It also changes the management token when the spec names another.</summary>
    public static void KeepSecret(CredentialPlan plan)
    {
        if (!NeedsSecret(plan.Seen))
        {
            return;
        }

        ClusterLayout layout = plan.State.Layout;
        V1Secret secret = EnsureSecret(plan);
        string management = ManagementToken(plan, secret);
        string last = (secret.Entry(ClusterTokens.LastManagement) ?? secret.RequiredEntry(ClusterTokens.Bootstrap)).Trim();
        if (plan.State.AclServer is null)
        {
            return;
        }

        if (management != plan.State.Token)
        {
            plan.Add(new EnsureManagementToken(management));
            plan.Waiting = new Wait(Operations.ChangeAcl, "the servers do not accept the new token as a management token yet");
            plan.Blocked = Workloads.Servers;
        }
        else if (management != last && Ownership.IsOwned(secret, layout.Name, "acl"))
        {
            plan.Update(secret, [(ClusterTokens.LastManagement, management)]);
        }
    }

    /// <param name="secret">The plan of <see cref="KeepSecret"/>. Pods of the next stage could not start without the Secret.</param>
    public static void KeepTokens(CredentialPlan plan, CredentialPlan secret)
    {
        SecurityPlan security = plan.Seen.Plan.Security;
        if (security.Target.Access != plan.Seen.Wanted.Stages.Access)
        {
            plan.Refusals.Add(
                new Problem("AccessControlUnchanged", "acl.enabled cannot be turned off again: this cluster goes on with access control"));
        }

        plan.Prerequisite = secret;
        if (NeedsSecret(plan.Seen) && plan.State.AclServer is not null)
        {
            plan.Add(new EnsureTokens());
        }

        plan.Add(new AdvanceLayout(layout => layout with { Access = security.Next.Access }));
    }

    private static bool NeedsSecret(ObservedCredentials seen) =>
        seen.State.Cluster.Spec.Acl.Enabled || (seen.State.Layout.Access != AccessStage.Off && !seen.IsNew);

    private static V1Secret EnsureSecret(CredentialPlan plan)
    {
        ClusterLayout layout = plan.State.Layout;
        string[] entries = [ClusterTokens.Bootstrap, .. ClusterTokens.Policies(layout.Cluster.Spec).Keys];
        V1Secret? found = plan.RetainedSecret(layout.AclSecretName, "acl");

        // With a management token that works, the operator can create every other one.
        string[] ofPods = [ClusterTokens.Bootstrap, ClusterTokens.Agent, ClusterTokens.Dns, ClusterTokens.Registrator];
        if (ofPods.Any(entry => found.Entry(entry) is null) && plan.State is not { Consul: not null, Token.Length: > 0 })
        {
            LostSecrets.RequireUnused(
                plan,
                layout.AclSecretName,
                static pod => ClusterTokens.ModeOf(pod.Metadata) != AccessMode.Off,
                LostSecrets.FromCopy + ", or from the management token of a running server, as the manual describes");
        }

        V1Secret secret = found ?? plan.CreateRetained(layout.AclSecretName, "acl", [.. entries.Select(entry => (entry, NewToken()))]);
        bool isOwned = Ownership.IsOwned(secret, layout.Name, "acl");
        string[] missing = Array.FindAll(entries, entry => secret.Entry(entry) is null && (isOwned || entry != ClusterTokens.Metrics));
        if (missing.Length == 0)
        {
            return secret;
        }

        return isOwned
            ? plan.Update(secret, [.. missing.Select(static entry => (entry, (string?)NewToken()))])
            : throw Ownership.Conflict(secret, layout.Name);
    }

    private static string ManagementToken(CredentialPlan plan, V1Secret own)
    {
        ClusterLayout layout = plan.State.Layout;
        AclSpec acl = layout.Cluster.Spec.Acl;
        if (string.IsNullOrEmpty(acl.SecretName))
        {
            return layout.Primary is null
                ? own.RequiredEntry(ClusterTokens.Bootstrap).Trim()
                : throw new ReconcileException("TokenMissing", $"acl.secretName must name a management token of {layout.Primary}");
        }

        return plan.Secret(acl.SecretName).Entry(acl.SecretKey)?.Trim() is { Length: > 0 } token
            ? token
            : throw new ReconcileException("TokenMissing", $"acl.secretName: create the Secret {acl.SecretName}, entry {acl.SecretKey}");
    }

    private static string NewToken() => Guid.NewGuid().ToString("D");
}
