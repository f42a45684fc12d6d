using System.Net;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>The pod that would take the place of one of these.</summary>
internal sealed record Successor(V1Pod Pod, IReadOnlyList<V1Pod> Present)
{
    public static Successor Of<T>(Workload<T> workload, V1PodTemplateSpec template, string inNamespace)
        where T : class, IKubernetesObject<V1ObjectMeta> => new(workload.PodOf(template, inNamespace), workload.Pods);

    /// <returns>What the workload would create now; null if it does not exist.</returns>
    public static Successor? Of<T>(Workload<T> workload)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        workload.Live is { } live ? Of(workload, workload.TemplateOf(live), live.Namespace()) : null;

    /// <summary>Names the pods that will stop, if any are known. Others may have grown already, and would free more of a quota.</summary>
    public Successor InPlaceOf(IReadOnlyList<V1Pod> stopping) => stopping.Count > 0 ? this with { Present = stopping } : this;
}

/// <summary>Asks the API server, by a dry run, whether it would admit a pod.</summary>
internal sealed class SuccessorCheck(KubeApi api, TimeProvider time)
{
    public const string Reason = "PodRefused";

    /// <summary>A dry run calls every admission webhook, and a cluster that waits is reconciled every second.</summary>
    private static readonly TimeSpan _verdictAgeMax = TimeSpan.FromSeconds(10);

    private readonly RecentMap<string, (KubeApiException? Refusal, long At)> _verdicts =
        new(TimeSpan.FromMinutes(1), time, StringComparer.Ordinal);

    public static string Describe(string refusal) =>
        $"no pod is stopped, because its successor would be refused: {refusal}. Remove that obstacle, or set the change back";

    /// <exception cref="ReconcileException">The successor would be refused.</exception>
    public async Task RequireAsync(ReconcileContext context, Successor successor, bool mayBeCached, CancellationToken cancellationToken)
    {
        if (await RefusalAsync(context, successor, mayBeCached, cancellationToken) is { } refusal)
        {
            throw new ReconcileException(Reason, Describe(refusal));
        }
    }

    /// <returns>Why the successor would be refused once a present pod has ended, or null.</returns>
    public async Task<string?> RefusalAsync(
        ReconcileContext context, Successor successor, bool mayBeCached, CancellationToken cancellationToken)
    {
        // A policy can also depend on who creates a pod, so there has to be a way around this.
        if (context.Cluster.Spec.Rollout is { Trial: false })
        {
            return null;
        }

        KubeApiException? refused = await DryRunAsync(successor.Pod, mayBeCached, cancellationToken);
        if (refused is null)
        {
            return null;
        }

        if (refused.LacksPermission)
        {
            context.Warnings.Add(new Problem(
                "AdmissionUnchecked",
                "the operator cannot check that new pods will be admitted, because it may not create pods: upgrade its role"));
        }
        else if (!IsOfQuota(refused))
        {
            return TextOf(refused);
        }

        // Quotas are checked last, so every policy has admitted the pod. The end of the old pod may make room for it.
        IReadOnlyList<V1ResourceQuota> quotas = await NamespacePolicies.ReadUsageAsync(api, context.Layout.Namespace, cancellationToken);
        return QuotaRoom.Shortage(quotas, successor.Pod.Spec, successor.Present);
    }

    /// <returns>Why one more pod is refused now; null if it is not, or if that is not known.</returns>
    public async Task<string?> RefusalOfAnotherAsync(V1Pod pod, CancellationToken cancellationToken) =>
        await DryRunAsync(pod, mayBeCached: true, cancellationToken) is { LacksPermission: false } refused ? TextOf(refused) : null;

    /// <summary>Whether a policy is known to refuse the pod. A full quota and an outage of a webhook may end at any time.</summary>
    public async Task<bool> IsForbiddenAsync(V1Pod pod, CancellationToken cancellationToken) =>
        await DryRunAsync(pod, mayBeCached: true, cancellationToken) is { LacksPermission: false } refused
        && !IsOfQuota(refused)
        && !IsOfWebhookOutage(refused);

    private static bool IsRefusal(KubeApiException refused) =>
        refused.Code is HttpStatusCode.BadRequest or HttpStatusCode.Forbidden or HttpStatusCode.UnprocessableEntity
        || IsOfWebhookOutage(refused);

    /// <summary>A webhook that must be asked refuses every pod while it is out of reach.</summary>
    private static bool IsOfWebhookOutage(KubeApiException refused) =>
        refused.ServerMessage.Contains("failed calling webhook", StringComparison.Ordinal);

    private static bool IsOfQuota(KubeApiException refused) =>
        refused.ServerMessage.Contains("exceeded quota: ", StringComparison.Ordinal)
        || refused.ServerMessage.Contains("status unknown for quota: ", StringComparison.Ordinal);

    private static string TextOf(KubeApiException refused) => Problem.Shortened(refused.ServerMessage);

    private async Task<KubeApiException?> DryRunAsync(V1Pod pod, bool mayBeCached, CancellationToken cancellationToken)
    {
        string key = ContentHash.Of(KubeJson.Serialize(pod));
        if (mayBeCached && _verdicts.TryGetValue(key, out (KubeApiException? Refusal, long At) last)
            && time.GetElapsedTime(last.At) < _verdictAgeMax)
        {
            return last.Refusal;
        }

        KubeApiException? refusal = null;
        try
        {
            await api.CreateAsync(KubeResources.Pods, pod with { }, cancellationToken, dryRun: true);
        }
        catch (KubeApiException refused) when (refused.IsConflict)
        {
            // The name is checked after the admission, and belongs to the present pod.
        }
        catch (KubeApiException refused) when (IsRefusal(refused))
        {
            refusal = refused;
        }

        _verdicts.Set(key, (refusal, time.GetTimestamp()));
        return refusal;
    }
}
