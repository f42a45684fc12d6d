using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using static K8sConsul.Operator.Credentials.GossipSecret;

namespace K8sConsul.Operator.Credentials;

/// <summary>Plans the change of the gossip key through the members' keyrings, one step of <see cref="GossipPlan"/> at a time.</summary>
internal static class GossipRotation
{
    /// <summary>On the ConsulCluster, with any value: requests another key. It is removed when the rotation begins.</summary>
    private const string RequestAnnotation = "k8sconsul.io/rotate-gossip-key";

    private static readonly WaitForServers _waitForServers =
        new(Operations.ChangeGossip, "gossip keys change only when all servers are healthy");

    public static string IdOf(string key) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(key)))[..16];

    /// <summary>The ID of the key that all members use, as the status will have it after the plan's actions so far.</summary>
    public static string? IdInUse(CredentialPlan plan) =>
        plan.Actions.OfType<ReportGossipKey>().LastOrDefault() is { } reported ? reported.Id : plan.State.Cluster.Status?.GossipKeyId;

    public static bool IsRequested(ConsulCluster cluster) => cluster.Metadata.Annotation(RequestAnnotation) is not null;

    /// <summary>Whether a rotation has begun, and new pods still start with the former key.</summary>
    public static bool AwaitsStore(V1Secret? generated) => generated.Entry(NextEntry) is { } next && next != generated.Entry(KeyEntry);

    /// <summary>Continues a rotation that the annotation requested.</summary>
    /// <param name="generated">The operator's Secret. Null: the key is the user's.</param>
    /// <returns>Whether a rotation is in progress.</returns>
    public static bool ContinueRequest(CredentialPlan plan, V1Secret? generated)
    {
        bool isWanted = IsRequested(plan.State.Cluster);
        if (isWanted && (generated is null || plan.State.Cluster.Spec.Federation is not null))
        {
            plan.Warnings.Add(new Problem("GossipKeyUnchanged", generated is null
                ? "the gossip key stays: to rotate a key of your own, change it in its Secret"
                : "the gossip key stays: other datacenters have it too, and would not know another"));
            isWanted = false;
        }

        string? next = generated.Entry(NextEntry);
        if (generated is null || (!isWanted && next is null))
        {
            return false;
        }

        KeyringAccess access = plan.Seen.Plan.Keyring;
        if (access != KeyringAccess.Change)
        {
            plan.Waiting = _waitForServers;
        }

        if (access == KeyringAccess.None || (access == KeyringAccess.Read && !AwaitsStore(generated)))
        {
            return false;
        }

        GossipKeys keys = KeysOf(plan, generated.RequiredEntry(KeyEntry), next) with { Former = generated.Entry(FormerEntry) };
        GossipStep step = GossipPlan.Next(isWanted, keys);

        // Once the members encrypt with the next key, no new pod can join without it, so that step waits for no missing server.
        if (access != KeyringAccess.Change && step != GossipStep.Store)
        {
            return false;
        }

        Take(plan, step, keys);
        switch (step)
        {
            case GossipStep.Begin:
                plan.Update(generated, [(NextEntry, NewKey())]);
                plan.Add(new RemoveRequest(RequestAnnotation));
                break;
            case GossipStep.Store:
                plan.Update(generated, [(FormerEntry, keys.Key), (KeyEntry, next)]);
                break;
            case GossipStep.Finish:
                plan.Update(generated, [(NextEntry, null), (FormerEntry, null)]);
                break;
        }

        return true;
    }

    /// <summary>Continues the change to a key that a Secret already has.</summary>
    /// <returns>Whether all members use it.</returns>
    public static bool ChangeTo(CredentialPlan plan, string key)
    {
        // A server that is down would keep only the old key on its volume, and could not rejoin.
        if (plan.Seen.Plan.Keyring != KeyringAccess.Change)
        {
            plan.Waiting = _waitForServers;
            return false;
        }

        GossipKeys keys = KeysOf(plan, key, key);
        bool isShared = plan.State.IsKeyShared;
        string? inUse = IdInUse(plan);
        keys = keys with { Former = isShared ? null : keys.Installed.Keys.FirstOrDefault(other => other != key && IdOf(other) == inUse) };
        GossipStep step = GossipPlan.Next(isWanted: false, keys);
        if (step != GossipStep.Finish && isShared)
        {
            plan.Refusals.Add(new Problem(
                "GossipKeyUnchanged", "agents elsewhere share the gossip key: install and use the new one with consul keyring first"));
            return false;
        }

        if (step != GossipStep.Finish || inUse != IdOf(key))
        {
            Take(plan, step, keys);
            plan.Waiting = new Wait(Operations.ChangeGossip, "the gossip key changes");
        }

        return step == GossipStep.Finish;
    }

    /// <exception cref="ConsulException">The members have not responded.</exception>
    private static GossipKeys KeysOf(CredentialPlan plan, string key, string? next)
    {
        KeyringResponse ring =
            plan.Seen.Keyring ?? throw plan.Seen.KeyringFailure ?? new ConsulException("the members have not been asked for their keys");
        Dictionary<string, int> primary = ring.PrimaryKeys?.ToDictionary(StringComparer.Ordinal) ?? [];

        // Consul 1.8 does not name its primary key. The command that changed ours has reached its agents too.
        if (plan.State.Cluster.Spec.Migration is not null && primary.Count == 1)
        {
            primary[primary.Keys.Single()] = ring.NumNodes;
        }

        return new GossipKeys(key, next, Former: null, ring.NumNodes, ring.Keys ?? [], primary);
    }

    private static void Take(CredentialPlan plan, GossipStep step, GossipKeys keys)
    {
        switch (step)
        {
            case GossipStep.Install or GossipStep.Use:
                plan.Add(new ChangeKeyring(step, keys.Next!));
                break;
            case GossipStep.Store:
                // The later steps may wait long for a server. This comes before the write, so that a crash does not skip it.
                plan.Add(AgentsOutsidePool(plan.State) with { IsRepeated = true });
                break;
            case GossipStep.Remove:
                plan.Add(new ChangeKeyring(step, keys.Former!));
                break;
            case GossipStep.Finish:
                plan.Add(AgentsOutsidePool(plan.State));
                plan.Add(new ReportGossipKey(IdOf(keys.Key)));
                break;
        }

        // The last step must see every agent that has started with the former key.
        plan.NeedsListedAgents |= step != GossipStep.Finish;
        plan.IsPolling = true;
        plan.Add(new RecordEvent("RotateGossipKey", $"the gossip key changes: {step}"));
    }

    /// <summary>
    /// An agent that started during the rotation with only one of the keys has not joined, and one whose node is off keeps the former key.
    /// Gossip knows of such a node long before Kubernetes marks its pod.
    /// </summary>
    private static StopAgents AgentsOutsidePool(ClusterState state)
    {
        HashSet<string> failed = new(state.Consul!.Consensus.FailedAgents, StringComparer.OrdinalIgnoreCase);
        return new StopAgents([.. state.AgentPods.Where(agent => !ClusterReader.IsReady(agent) || failed.Contains(agent.Spec.NodeName))]);
    }
}
