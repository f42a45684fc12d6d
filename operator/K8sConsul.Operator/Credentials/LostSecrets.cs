using k8s.Models;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Credentials;

/// <summary>The rule for every generated Secret: new credentials are made only while no pod runs with the former ones.</summary>
/// <remarks>They would not fit such a pod, and would keep a backup of the Secret from being restored.</remarks>
internal static class LostSecrets
{
    public const string FromCopy = "Restore it from a copy";

    /// <param name="usesIt">Whether a server's or an agent's pod was made with the Secret.</param>
    /// <param name="restore">How it can come back without an outage.</param>
    /// <exception cref="ReconcileException">Pods run with the lost credentials.</exception>
    public static void RequireUnused(CredentialPlan plan, string secret, Func<V1Pod, bool> usesIt, string restore = FromCopy)
    {
        IEnumerable<V1Pod> running = plan.State.ServerPods.Concat(plan.State.AgentPods)
            .Where(static pod => pod is { Metadata.DeletionTimestamp: null, Status.Phase: "Running" });
        if (running.Any(usesIt))
        {
            throw Refuse(
                plan, secret, $"{restore}. Otherwise, set spec.hibernated until all pods have stopped, and clear it to get a new one");
        }
    }

    /// <summary>Also blocks the workloads, because a pod that is stopped now could not return.</summary>
    public static ReconcileException Refuse(CredentialPlan plan, string secret, string remedy)
    {
        plan.Dependents = Workloads.All;
        return new ReconcileException(
            Secrets.LostReason, $"the Secret {secret} is missing or incomplete, and running pods depend on it. {remedy}");
    }
}
