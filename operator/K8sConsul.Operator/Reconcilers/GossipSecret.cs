using System.Security.Cryptography;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps the Secret with the generated gossip key. A lost key is read back from the members' keyrings.</summary>
internal sealed class GossipSecret(KubeApi api, IConsulGateway consul)
{
    public const string KeyEntry = "key";
    public const string NextEntry = "next";
    public const string FormerEntry = "former";

    /// <summary>Marks a key that only lets the pods start. The servers prefer the one on their volumes, which is not known yet.</summary>
    private const string ProvisionalEntry = "provisional";

    public static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    /// <exception cref="ReconcileException">It is lost, and the running members cannot be asked for their key.</exception>
    public async Task<V1Secret> EnsureAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        ClusterLayout layout = context.State.Layout;
        V1Secret? secret = await api.GetRetainedSecretAsync(layout, layout.GossipSecretName, "gossip", cancellationToken);
        if (secret is null)
        {
            (string, string)[] entries = await FirstEntriesAsync(context, cancellationToken);
            return await api.CreateRetainedSecretAsync(layout, layout.GossipSecretName, "gossip", entries, cancellationToken);
        }

        if (secret.Entry(ProvisionalEntry) is null || context.State.Consul is null)
        {
            return secret;
        }

        string key = await ReadKeyInUseAsync(context, cancellationToken);
        secret = await api.UpdateSecretAsync(secret, [(KeyEntry, key)], cancellationToken);

        // These have started with the provisional key. The mark goes last, so that a crash does not skip them.
        IReadOnlyList<V1Pod> agents = await AgentPodProjection.ListAsync(api, layout, cancellationToken);
        await api.DeletePodsAsync(agents.Where(static agent => !ClusterReader.IsReady(agent)), cancellationToken);
        return await api.UpdateSecretAsync(secret, [(ProvisionalEntry, null)], cancellationToken);
    }

    private async Task<(string, string)[]> FirstEntriesAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        ClusterState state = context.State;
        string name = state.Layout.GossipSecretName;
        bool NeedsIt(PodGossip gossip) => gossip.Stage != GossipStage.Off && gossip.SecretName == name;
        if (NeedsIt(state.Layout.Gossip) && state.Consul is not null && await TryReadKeyInUseAsync(context, cancellationToken) is { } key)
        {
            // People also delete this Secret to get another key, so a rotation follows where one is possible.
            bool rotates = state is { Layout.Gossip.Stage: GossipStage.On, Cluster.Spec.Federation: null };
            return rotates ? [(KeyEntry, key), (NextEntry, NewKey())] : [(KeyEntry, key)];
        }

        LostSecrets.RequireUnused(
            context, name, pod => NeedsIt(PodGossip.Of(pod.Spec)), "The operator restores it as soon as all members respond");
        bool mayBeStored = NeedsIt(state.Layout.Gossip) && state.Observed.Volumes.Any(static volume => !volume.IsUnbound);
        return mayBeStored ? [(KeyEntry, NewKey()), (ProvisionalEntry, "true")] : [(KeyEntry, NewKey())];
    }

    private async Task<string?> TryReadKeyInUseAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadKeyInUseAsync(context, cancellationToken);
        }
        catch (ConsulException failure)
        {
            context.Warnings.Add(Problem.Of("Gossip", failure));
            return null;
        }
    }

    private async Task<string> ReadKeyInUseAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        // This request can take many seconds.
        context.MarkPlanStale();
        KeyringResponse ring = await consul.KeyringAsync(context.State.Consul!.Address, context.Cluster.Spec.Datacenter, cancellationToken);
        if (ring.PrimaryKeys is not { Count: > 0 } used)
        {
            throw new ConsulException("the members do not name their gossip key");
        }

        string key = used.MaxBy(static count => count.Value).Key;
        context.Reports.GossipKeyId = GossipRotation.IdOf(key);
        context.Events.Add(("RestoreGossipKey", $"the Secret {context.Layout.GossipSecretName} gets the key that the members use"));
        return key;
    }
}
