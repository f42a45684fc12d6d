using System.Buffers.Text;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps the gossip key, and then takes the planned stage of gossip encryption.</summary>
internal sealed class GossipReconciler(KubeApi api, IConsulGateway consul) : ISubReconciler
{
    private readonly GossipRotation _rotation = new(api, consul);
    private readonly GossipSecret _secret = new(api, consul);

    public string Name => "Gossip";

    public Workloads BlockedByFailure(ReconcileContext context) => context.AllIfNew;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        PodGossip present = context.State.Layout.Gossip;
        PodGossip wanted = PodGossip.Wanted(context.Cluster);
        SecurityPlan security = context.Plan.Security;
        if (security.Target.Gossip != wanted.Stage && context.State.IsKeyShared)
        {
            context.Refusals.Add(new Problem(
                "GossipUnchanged", "gossip.encryption cannot change while other datacenters are joined, or with migration: set it back"));
            return;
        }

        if (security.Target.Gossip != wanted.Stage)
        {
            wanted = present;
        }

        bool hasKeyInUse = present.Stage != GossipStage.Off && !context.IsNew;
        if (!hasKeyInUse && wanted.Stage == GossipStage.Off)
        {
            context.Layout = context.Layout with { Gossip = wanted };
            context.Reports.GossipKeyId = null;
            return;
        }

        // The key changes only while gossip is fully encrypted, because gossip distributes it.
        PodGossip source = !hasKeyInUse || (present.Stage == GossipStage.On && wanted.Stage == GossipStage.On) ? wanted : present;
        bool isGenerated = source.SecretName == context.Layout.GossipSecretName && IsGenerated(context);
        V1Secret secret = isGenerated
            ? await _secret.EnsureAsync(context, cancellation)
            : await api.RequireSecretAsync(context.Layout, source.SecretName, cancellation);
        string key = ValidKey(secret, source.SecretKey);
        if (present.Stage == GossipStage.Off || (context.Reports.GossipKeyId is null && (context.IsNew || source == present)))
        {
            // Kept volumes may have another key than this Secret. The members are then asked, and brought to this one.
            bool isUnknown = context.IsNew && context.State.Observed.Volumes.Any(volume => volume is { IsKept: true, IsUnbound: false });
            context.Reports.GossipKeyId = isUnknown ? "unknown" : GossipRotation.IdOf(key);
        }

        V1Secret? generated = isGenerated ? secret : null;
        if (hasKeyInUse && present.Stage == GossipStage.On && await IsKeyChangingAsync(context, generated, key, cancellation))
        {
            return;
        }

        GossipStage next = security.Next.Gossip;
        context.Layout = context.Layout with { Gossip = (next == GossipStage.Off ? wanted : source) with { Stage = next } };
    }

    private async Task<bool> IsKeyChangingAsync(
        ReconcileContext context, V1Secret? generated, string key, CancellationToken cancellationToken)
    {
        // Turning encryption off deletes the stored keyrings, so the key in use must be that of the Secret.
        bool checksKeyring = context.Reports.GossipKeyId != GossipRotation.IdOf(key) || context.Wanted.Stages.Gossip == GossipStage.Off;
        try
        {
            return await _rotation.ContinueRequestAsync(context, generated, cancellationToken)
                || (checksKeyring && !await _rotation.ChangeToAsync(context, key, cancellationToken));
        }
        catch (ConsulException failure) when (failure.StatusCode is 0 or 500 && ArePodsRestarting(context))
        {
            // Every member must respond to a request about the keyring, and one that has just stopped still counts as a member.
            context.WaitFor(new Wait(Operations.ChangeGossip, $"the gossip key changes when all members respond: {failure.Message}"));
            return true;
        }
    }

    private static bool ArePodsRestarting(ReconcileContext context) => context.Step is not Rest || AgentHealth.Of(context.State).IsUpdating;

    private static bool IsGenerated(ReconcileContext context) => string.IsNullOrEmpty(context.Cluster.Spec.Gossip.SecretName);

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
