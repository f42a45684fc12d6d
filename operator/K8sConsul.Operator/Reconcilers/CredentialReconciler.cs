using k8s.Models;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Credentials;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Observes the Secrets, the keyring and the pods' certificates, and then carries out each <see cref="CredentialPlan"/>.</summary>
internal sealed class CredentialReconciler(KubeApi api, IConsulGateway consul, CredentialWriter writer, TimeProvider time) : ISubReconciler
{
    private readonly CertificateProbe _certificates = new(consul, time);

    public string Name => "Credentials";

    public Workloads BlockedByFailure(ReconcileContext context) => Workloads.All;

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ObservedCredentials seen = await ObserveAsync(context, cancellation);
        Dictionary<string, V1Secret?> written = new(seen.Secrets, StringComparer.Ordinal);
        HashSet<CredentialPlan> completed = [];
        foreach (CredentialPlan plan in CredentialPlan.AllOf(seen))
        {
            Report(context, plan);
            if (plan.Prerequisite is { } first && !completed.Contains(first))
            {
                continue;
            }

            if ((await TryCarryOutAsync(context, plan, written, cancellation) ?? plan.Failure) is { } failure)
            {
                Fail(context, plan, failure);
            }
            else
            {
                completed.Add(plan);
            }
        }
    }

    private static void Report(ReconcileContext context, CredentialPlan plan)
    {
        context.Refusals.AddRange(plan.Refusals);
        context.Warnings.AddRange(plan.Warnings);
        context.Block(plan.Blocked);
        context.IsPolling |= plan.IsPolling;
        context.NeedsListedAgents |= plan.NeedsListedAgents;
        if (plan.Waiting is { } waiting)
        {
            context.WaitFor(waiting);
        }
    }

    private static void Fail(ReconcileContext context, CredentialPlan plan, Exception failure)
    {
        // A member that has just stopped still counts as one, and cannot respond.
        bool arePodsRestarting = context.Step is not Rest || AgentHealth.Of(context.State).IsUpdating;
        if (plan.NeedsAllMembers && arePodsRestarting && failure is ConsulException { StatusCode: 0 or 500 })
        {
            context.WaitFor(new Wait(Operations.ChangeGossip, $"the gossip key changes when all members respond: {failure.Message}"));
        }
        else
        {
            context.Fail(plan.Name, failure, plan.Dependents);
        }
    }

    private async Task<ObservedCredentials> ObserveAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        ClusterState state = context.State;
        var seen = new ObservedCredentials(state, context.Wanted, context.Plan);
        Dictionary<string, V1Secret?> secrets = new(StringComparer.Ordinal);
        Dictionary<string, KubeApiException> unread = new(StringComparer.Ordinal);
        foreach (string name in seen.SecretNames())
        {
            try
            {
                secrets[name] = await api.GetSecretAsync(state.Layout, name, cancellationToken);
            }
            catch (KubeApiException failure)
            {
                unread[name] = failure;
            }
        }

        seen = seen with { Secrets = secrets, Unread = unread };
        if (context.Plan.Security.Target.Tls != TlsStage.Off)
        {
            seen = await _certificates.ObserveAsync(seen, cancellationToken);
        }

        KeyringNeed need = GossipCredentials.NeedOf(seen);
        if (need == KeyringNeed.Restore)
        {
            context.MarkPlanStale();
        }

        return need == KeyringNeed.None ? seen : await ObserveKeyringAsync(seen, cancellationToken);
    }

    private async Task<ObservedCredentials> ObserveKeyringAsync(ObservedCredentials seen, CancellationToken cancellationToken)
    {
        try
        {
            ClusterState state = seen.State;
            KeyringResponse ring = await consul.KeyringAsync(state.Consul!.Address, state.Cluster.Spec.Datacenter, cancellationToken);
            return seen with { Keyring = ring };
        }
        catch (ConsulException failure)
        {
            return seen with { KeyringFailure = failure };
        }
    }

    /// <returns>The failure of the first action that has failed, or null.</returns>
    private async Task<Exception?> TryCarryOutAsync(
        ReconcileContext context, CredentialPlan plan, Dictionary<string, V1Secret?> secrets, CancellationToken cancellationToken)
    {
        try
        {
            foreach (CredentialAction action in plan.Actions)
            {
                await writer.CarryOutAsync(context, action, secrets, cancellationToken);
            }

            return null;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            return failure;
        }
    }
}
