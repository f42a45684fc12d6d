using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using static K8sConsul.Operator.Reconcilers.GossipSecret;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Changes the gossip key of running members through their keyrings, one step of <see cref="GossipPlan"/> at a time.</summary>
internal sealed class GossipRotation(KubeApi api, IConsulGateway consul)
{
    /// <summary>On the ConsulCluster, with any value: requests another key. It is removed when the rotation begins.</summary>
    private const string RequestAnnotation = "k8sconsul.io/rotate-gossip-key";

    private static readonly WaitForServers _waitForServers =
        new(Operations.ChangeGossip, "gossip keys change only when all servers are healthy");

    public static string IdOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(key)))[..16];

    /// <summary>Continues a rotation that the annotation requested.</summary>
    /// <param name="generated">The operator's Secret. Null: the key is the user's.</param>
    /// <returns>Whether a rotation is in progress.</returns>
    public async Task<bool> ContinueRequestAsync(ReconcileContext context, V1Secret? generated, CancellationToken cancellation)
    {
        bool isWanted = context.Cluster.Metadata.Annotation(RequestAnnotation) is not null;
        if (isWanted && (generated is null || context.Cluster.Spec.Federation is not null))
        {
            context.Warnings.Add(new Problem("GossipKeyUnchanged", generated is null
                ? "the gossip key stays: to rotate a key of your own, change it in its Secret"
                : "the gossip key stays: other datacenters have it too, and would not know another"));
            isWanted = false;
        }

        string? next = generated.Entry(NextEntry);
        bool areServersUp = context.Plan.Keyring == KeyringAccess.Change;
        bool mayStore = context.Plan.Keyring != KeyringAccess.None && next is not null && next != generated.Entry(KeyEntry);
        if (generated is null || (!isWanted && next is null))
        {
            return false;
        }

        if (!areServersUp)
        {
            context.WaitFor(_waitForServers);
        }

        if (!areServersUp && !mayStore)
        {
            return false;
        }

        GossipKeys keys = await KeysAsync(context.State, generated.RequiredEntry(KeyEntry), next, cancellation);
        keys = keys with { Former = generated.Entry(FormerEntry) };
        GossipStep step = GossipPlan.Next(isWanted, keys);

        // Once the members encrypt with the next key, no new pod can join without it, so that step waits for no missing server.
        if (!areServersUp && step != GossipStep.Store)
        {
            return false;
        }

        await ExecuteAsync(context, step, keys, cancellation);
        switch (step)
        {
            case GossipStep.Begin:
                await api.UpdateSecretAsync(generated, [(NextEntry, NewKey())], cancellation);
                await api.RemoveAnnotationAsync(context.Cluster, RequestAnnotation, cancellation);
                break;
            case GossipStep.Store:
                await api.UpdateSecretAsync(generated, [(FormerEntry, keys.Key), (KeyEntry, next)], cancellation);
                break;
            case GossipStep.Finish:
                await api.UpdateSecretAsync(generated, [(NextEntry, null), (FormerEntry, null)], cancellation);
                break;
        }

        return true;
    }

    /// <summary>Continues the change to a key that a Secret already has.</summary>
    /// <returns>Whether all members use it.</returns>
    public async Task<bool> ChangeToAsync(ReconcileContext context, string key, CancellationToken cancellation)
    {
        // A server that is down would keep only the old key on its volume, and could not rejoin.
        if (context.Plan.Keyring != KeyringAccess.Change)
        {
            context.WaitFor(_waitForServers);
            return false;
        }

        GossipKeys keys = await KeysAsync(context.State, key, key, cancellation);
        bool isShared = context.State.IsKeyShared;
        string? former = isShared
            ? null
            : keys.Installed.Keys.FirstOrDefault(other => other != key && IdOf(other) == context.Reports.GossipKeyId);
        keys = keys with { Former = former };
        GossipStep step = GossipPlan.Next(isWanted: false, keys);
        if (step != GossipStep.Finish && isShared)
        {
            context.Refusals.Add(new Problem(
                "GossipKeyUnchanged", "agents elsewhere share the gossip key: install and use the new one with consul keyring first"));
            return false;
        }

        if (step != GossipStep.Finish || context.Reports.GossipKeyId != IdOf(key))
        {
            await ExecuteAsync(context, step, keys, cancellation);
            context.WaitFor(new Wait(Operations.ChangeGossip, "the gossip key changes"));
        }

        return step == GossipStep.Finish;
    }

    private async Task<GossipKeys> KeysAsync(ClusterState state, string key, string? next, CancellationToken cancellation)
    {
        KeyringResponse ring = await consul.KeyringAsync(state.Consul!.Address, state.Cluster.Spec.Datacenter, cancellation);

        // Consul 1.8 does not name its primary key. The command that changed ours has reached its agents too.
        if (state.Cluster.Spec.Migration is not null && ring.PrimaryKeys is { Count: 1 } primary)
        {
            primary[primary.Keys.Single()] = ring.NumNodes;
        }

        return new GossipKeys(key, next, Former: null, ring.NumNodes, ring.Keys ?? [], ring.PrimaryKeys ?? []);
    }

    private async Task ExecuteAsync(ReconcileContext context, GossipStep step, GossipKeys keys, CancellationToken cancellation)
    {
        string address = context.State.Consul!.Address;
        context.IsPolling = true;
        switch (step)
        {
            case GossipStep.Install:
                await consul.InstallKeyAsync(address, keys.Next!, cancellation);
                break;
            case GossipStep.Use:
                await consul.UseKeyAsync(address, keys.Next!, cancellation);
                break;
            case GossipStep.Store:
                // The later steps may wait long for a server. This comes before the write, so that a crash does not skip it.
                await api.DeletePodsAsync(AgentsOutsidePool(context.State), cancellation);
                break;
            case GossipStep.Remove:
                await consul.RemoveKeyAsync(address, keys.Former!, cancellation);
                break;
            case GossipStep.Finish:
                await api.DeletePodsAsync(AgentsOutsidePool(context.State), cancellation);
                context.Reports.GossipKeyId = IdOf(keys.Key);
                break;
        }

        // The last step must see every agent that has started with the former key.
        context.NeedsListedAgents = step != GossipStep.Finish;
        context.Events.Add(("RotateGossipKey", $"the gossip key changes: {step}"));
    }

    /// <summary>
    /// An agent that started during the rotation with only one of the keys has not joined, and one whose node is off keeps the former key.
    /// Gossip knows of such a node long before Kubernetes marks its pod.
    /// </summary>
    private static IEnumerable<V1Pod> AgentsOutsidePool(ClusterState state)
    {
        HashSet<string> failed = new(state.Consul!.Consensus.FailedAgents, StringComparer.OrdinalIgnoreCase);
        return state.AgentPods.Where(agent => !ClusterReader.IsReady(agent) || failed.Contains(agent.Spec.NodeName));
    }
}
