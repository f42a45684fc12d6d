using System.Security.Cryptography;
using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>Plans the Secret with the generated gossip key. A lost key is taken from the members' keyrings.</summary>
internal static class GossipSecret
{
    public const string KeyEntry = "key";
    public const string NextEntry = "next";
    public const string FormerEntry = "former";

    /// <summary>Marks a key that only lets the pods start. The servers prefer the one on their volumes, which is not known yet.</summary>
    private const string ProvisionalEntry = "provisional";

    public static string NewKey() => Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    public static bool IsGenerated(ConsulCluster cluster) => string.IsNullOrEmpty(cluster.Spec.Gossip.SecretName);

    /// <summary>Whether the members can be asked for a key that the Secret lacks.</summary>
    public static bool AwaitsKeyInUse(ObservedCredentials seen)
    {
        ClusterState state = seen.State;
        V1Secret? secret = seen.Secrets.GetValueOrDefault(state.Layout.GossipSecretName);
        return state.Consul is not null && IsGenerated(state.Cluster) && Uses(state.Layout.Gossip, state.Layout)
            && !seen.Unread.ContainsKey(state.Layout.GossipSecretName) && (secret is null || IsCorrectable(secret, state));
    }

    /// <exception cref="ReconcileException">It is lost, and the running members cannot be asked for their key.</exception>
    public static V1Secret Ensure(CredentialPlan plan)
    {
        if (plan.RetainedSecret(plan.State.Layout.GossipSecretName, "gossip") is not { } secret)
        {
            return Create(plan);
        }

        if (!AwaitsKeyInUse(plan.Seen))
        {
            return secret;
        }

        string key = KeyInUse(plan) ?? throw FailureOf(plan);
        plan.IsPolling = true;
        if (secret.Entry(KeyEntry) != key)
        {
            plan.NeedsListedAgents = true;
            secret = plan.Update(secret, [(KeyEntry, key)]);
            ReportRestored(plan, key);
            return secret;
        }

        // These have started with the provisional key. The mark goes last, so that a crash does not skip them.
        plan.Add(new ReportGossipKey(GossipRotation.IdOf(key)));
        plan.Add(new StopAgents([.. plan.State.AgentPods.Where(static agent => !ClusterReader.IsReady(agent))]));
        return plan.Update(secret, [(ProvisionalEntry, null)]);
    }

    private static V1Secret Create(CredentialPlan plan)
    {
        ClusterState state = plan.State;
        string name = state.Layout.GossipSecretName;
        if (AwaitsKeyInUse(plan.Seen))
        {
            if (KeyInUse(plan) is { } key)
            {
                // People also delete this Secret to get another key, so a rotation follows where one is possible.
                bool rotates = state is { Layout.Gossip.Stage: GossipStage.On, Cluster.Spec.Federation: null };
                (string, string)[] restored = rotates ? [(KeyEntry, key), (NextEntry, NewKey())] : [(KeyEntry, key)];
                V1Secret secret = plan.CreateRetained(name, "gossip", restored);
                ReportRestored(plan, key);
                return secret;
            }

            plan.Warnings.Add(Problem.Of("Gossip", FailureOf(plan)));
        }

        string restore = CanListKeys(state) ? "The operator restores it as soon as all members respond" : LostSecrets.FromCopy;
        LostSecrets.RequireUnused(plan, name, pod => Uses(PodGossip.Of(pod.Spec), state.Layout), restore);
        bool mayBeStored = Uses(state.Layout.Gossip, state.Layout) && state.Observed.Volumes.Any(static volume => !volume.IsUnbound);
        (string, string)[] entries = mayBeStored ? [(KeyEntry, NewKey()), (ProvisionalEntry, "true")] : [(KeyEntry, NewKey())];
        return plan.CreateRetained(name, "gossip", entries);
    }

    private static bool Uses(PodGossip gossip, ClusterLayout layout) =>
        gossip.Stage != GossipStage.Off && gossip.SecretName == layout.GossipSecretName;

    /// <summary>To ask the members in vain would hold up the rollout that gives them encryption.</summary>
    private static bool IsCorrectable(V1Secret secret, ClusterState state) =>
        secret.Entry(ProvisionalEntry) is not null && CanListKeys(state);

    /// <summary>No keys can be listed while a member has no encryption.</summary>
    private static bool CanListKeys(ClusterState state) =>
        !state.ServerPods.Concat(state.AgentPods).Any(pod => !state.IsAbsent(pod) && PodGossip.Of(pod.Spec).Stage == GossipStage.Off);

    private static string? KeyInUse(CredentialPlan plan) =>
        plan.Seen.Keyring?.PrimaryKeys is { Count: > 0 } used ? used.MaxBy(static count => count.Value).Key : null;

    private static ConsulException FailureOf(CredentialPlan plan) =>
        plan.Seen.KeyringFailure ?? new ConsulException("the members do not name their gossip key");

    private static void ReportRestored(CredentialPlan plan, string key)
    {
        plan.Add(new ReportGossipKey(GossipRotation.IdOf(key)));
        plan.Add(new RecordEvent("RestoreGossipKey", $"the Secret {plan.State.Layout.GossipSecretName} gets the key that the members use"));
    }
}
