using System.Buffers.Text;
using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>Why the members have to be asked for their keys. That can take many seconds, so it is not done without a reason.</summary>
internal enum KeyringNeed
{
    None,

    /// <summary>The key changes. <see cref="ClusterPlan.Keyring"/> permits that only while no server is to stop.</summary>
    Change,

    /// <summary>The Secret lacks the key that the members use. This cannot wait for the servers' step.</summary>
    Restore,
}

/// <summary>Plans the gossip key, and then the stage of gossip encryption.</summary>
internal static class GossipCredentials
{
    public static KeyringNeed NeedOf(ObservedCredentials seen)
    {
        ClusterState state = seen.State;
        PodGossip present = state.Layout.Gossip;
        PodGossip wanted = PodGossip.Wanted(state.Cluster);
        if (GossipSecret.AwaitsKeyInUse(seen))
        {
            return KeyringNeed.Restore;
        }

        if (present.Stage != GossipStage.On || seen.Plan.Keyring == KeyringAccess.None)
        {
            return KeyringNeed.None;
        }

        V1Secret? generated = seen.Secrets.GetValueOrDefault(state.Layout.GossipSecretName);
        string? key = seen.Secrets.GetValueOrDefault(wanted.SecretName).Entry(wanted.SecretKey);
        bool isChanging = wanted.Stage == GossipStage.Off
            || (key is not null && GossipRotation.IdOf(key) != state.Cluster.Status?.GossipKeyId)
            || (generated is not null && GossipRotation.IsRequested(state.Cluster) && state.Cluster.Spec.Federation is null);
        bool isRotating = generated.Entry(GossipSecret.NextEntry) is not null;
        bool isNeeded = seen.Plan.Keyring == KeyringAccess.Change ? isChanging || isRotating : GossipRotation.AwaitsStore(generated);
        return isNeeded ? KeyringNeed.Change : KeyringNeed.None;
    }

    public static void Plan(CredentialPlan plan)
    {
        ClusterState state = plan.State;
        PodGossip present = state.Layout.Gossip;
        PodGossip wanted = PodGossip.Wanted(state.Cluster);
        SecurityPlan security = plan.Seen.Plan.Security;
        if (security.Target.Gossip != wanted.Stage && state.IsKeyShared)
        {
            plan.Refusals.Add(new Problem(
                "GossipUnchanged", "gossip.encryption cannot change while other datacenters are joined, or with migration: set it back"));
            return;
        }

        if (security.Target.Gossip != wanted.Stage)
        {
            wanted = present;
        }

        bool hasKeyInUse = present.Stage != GossipStage.Off && !plan.Seen.IsNew;
        if (!hasKeyInUse && wanted.Stage == GossipStage.Off)
        {
            plan.Add(new AdvanceLayout(layout => layout with { Gossip = wanted }));
            plan.Add(new ReportGossipKey(null));
            return;
        }

        // The key changes only while gossip is fully encrypted, because gossip distributes it.
        PodGossip source = !hasKeyInUse || (present.Stage == GossipStage.On && wanted.Stage == GossipStage.On) ? wanted : present;
        bool isGenerated = source.SecretName == state.Layout.GossipSecretName && GossipSecret.IsGenerated(state.Cluster);
        V1Secret secret = isGenerated ? GossipSecret.Ensure(plan) : plan.RequiredSecret(source.SecretName);
        string key = ValidKey(secret, source.SecretKey);
        if (present.Stage == GossipStage.Off || (GossipRotation.IdInUse(plan) is null && (plan.Seen.IsNew || source == present)))
        {
            // Kept volumes may have another key than this Secret. The members are then asked, and brought to this one.
            bool isUnknown = plan.Seen.IsNew && state.Observed.Volumes.Any(static volume => volume is { IsKept: true, IsUnbound: false });
            plan.Add(new ReportGossipKey(isUnknown ? "unknown" : GossipRotation.IdOf(key)));
        }

        if (hasKeyInUse && present.Stage == GossipStage.On && IsKeyChanging(plan, isGenerated ? secret : null, key))
        {
            return;
        }

        GossipStage next = security.Next.Gossip;
        plan.Add(new AdvanceLayout(layout => layout with { Gossip = (next == GossipStage.Off ? wanted : source) with { Stage = next } }));
    }

    private static bool IsKeyChanging(CredentialPlan plan, V1Secret? generated, string key)
    {
        // Turning encryption off deletes the stored keyrings, so the key in use must be that of the Secret.
        bool checksKeyring = GossipRotation.IdInUse(plan) != GossipRotation.IdOf(key) || plan.Seen.Wanted.Stages.Gossip == GossipStage.Off;
        plan.NeedsAllMembers = true;
        return GossipRotation.ContinueRequest(plan, generated) || (checksKeyring && !GossipRotation.ChangeTo(plan, key));
    }

    private static string ValidKey(V1Secret secret, string entry)
    {
        string key = secret.RequiredEntry(entry);
        return !key.Any(char.IsWhiteSpace) && Base64.IsValid(key, out int bytes) && bytes is 16 or 24 or 32
            ? key
            : throw new ReconcileException(
                "InvalidGossipKey",
                $"the entry {entry} of the Secret {secret.Metadata.Name} must be the output of consul keygen, without a line break");
    }
}
