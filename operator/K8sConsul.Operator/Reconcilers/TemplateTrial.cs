using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>A pod template that is about to be written.</summary>
/// <param name="Workload">The name of the StatefulSet or the DaemonSet.</param>
/// <param name="Hash">Identifies the template.</param>
internal sealed record NewTemplate(string Workload, V1PodTemplateSpec Template, V1ConfigMap Configuration, string Hash)
{
    /// <summary>The workload has it already, or has had it before the change that is being rolled out.</summary>
    public required bool IsKnown { get; init; }

    public required bool HasWorkload { get; init; }

    public required Successor Successor { get; init; }
}

/// <summary>Runs a <see cref="TrialJob"/> before a changed template is written, so that no pod stops for one that cannot start.</summary>
internal sealed class TemplateTrial(KubeApi api, ObjectApplier objects, SuccessorCheck successors)
{
    /// <summary>On the Job: why it has refused the template. That still holds if its next pod cannot run.</summary>
    private const string RefusalAnnotation = "k8sconsul.io/refusal";

    /// <param name="operation">What the status shows while the trial runs.</param>
    /// <returns>Whether the template may be written now.</returns>
    /// <exception cref="ReconcileException">The trial has refused it.</exception>
    public async Task<bool> AdmitsAsync(ReconcileContext context, NewTemplate next, string operation, CancellationToken cancellationToken)
    {
        if (!await IsNeededAsync(context, next, cancellationToken))
        {
            await EndAsync(context.Layout, next.Workload, cancellationToken);
            return true;
        }

        TrialResult result = await successors.RefusalAsync(context, next.Successor, mayBeCached: true, cancellationToken) is { } refusal
            ? new TrialResult(TrialVerdict.Refused, refusal)
            : await RunAsync(context.State, next, cancellationToken);
        switch (result.Verdict)
        {
            case TrialVerdict.Running:
                context.WaitFor(new Wait(operation, $"a Job tries the change of {next.Workload}"));
                return false;
            case TrialVerdict.Refused:
                throw new ReconcileException(
                    "TrialFailed",
                    $"{next.Workload} is not changed, because its pods would not start: {result.Cause}. Correct that, or set it back");
            case TrialVerdict.Skipped:
                context.Warnings.Add(new Problem("TrialSkipped", $"{next.Workload} is changed without a trial: {result.Cause}"));
                return true;
            default:
                return true;
        }
    }

    public async Task EndAsync(ClusterLayout layout, string workload, CancellationToken cancellationToken)
    {
        foreach (DesiredObject part in new TrialJob(layout, workload).Objects)
        {
            await objects.SetAsync(layout, part, isWanted: false, cancellationToken);
        }
    }

    /// <summary>A missing workload is created at once, unless a change was on trial when it was deleted.</summary>
    private async Task<bool> IsNeededAsync(ReconcileContext context, NewTemplate next, CancellationToken cancellationToken)
    {
        if (next.IsKnown || context.IsNew || context.Cluster.Spec.Rollout is { Trial: false })
        {
            return false;
        }

        return next.HasWorkload || await FindJobAsync(context.Layout, next, cancellationToken) is not null;
    }

    private Task<V1Job?> FindJobAsync(ClusterLayout layout, NewTemplate next, CancellationToken cancellationToken) =>
        api.GetAsync(KubeResources.Jobs, layout.Namespace, new TrialJob(layout, next.Workload).Name, cancellationToken);

    private async Task<TrialResult> RunAsync(ClusterState state, NewTemplate next, CancellationToken cancellationToken)
    {
        if (await MissingVolumeAsync(state.Layout, next, cancellationToken) is { } missing)
        {
            return new TrialResult(TrialVerdict.Refused, $"{missing} does not exist");
        }

        if (TrialJob.WhyImpossible(next.Template.Spec) is { } obstacle)
        {
            return new TrialResult(TrialVerdict.Skipped, obstacle);
        }

        V1Job? job = await FindJobAsync(state.Layout, next, cancellationToken);
        return job?.Metadata.Annotation(TrialJob.TemplateAnnotation) == next.Hash
            ? await ResultAsync(state, next, job, cancellationToken)
            : await StartAsync(state.Layout, next, cancellationToken);
    }

    private async Task<TrialResult> StartAsync(ClusterLayout layout, NewTemplate next, CancellationToken cancellationToken)
    {
        // The template of a Job cannot change.
        await EndAsync(layout, next.Workload, cancellationToken);
        try
        {
            var trial = new TrialJob(layout, next.Workload);
            DesiredObject job = trial.Job(next.Template, next.Hash, next.Configuration.Name());
            await objects.SetAsync(layout, trial.Configuration(next.Configuration), isWanted: true, cancellationToken);
            await objects.SetAsync(layout, job, isWanted: true, cancellationToken);
            return TrialResult.Running;
        }
        catch (Exception refused) when (refused is ReconcileException
            or KubeApiException { Code: HttpStatusCode.BadRequest or HttpStatusCode.Forbidden or HttpStatusCode.UnprocessableEntity })
        {
            return new TrialResult(TrialVerdict.Skipped, Problem.Of("Trial", refused).Message);
        }
    }

    private async Task<TrialResult> ResultAsync(ClusterState state, NewTemplate next, V1Job job, CancellationToken cancellationToken)
    {
        if (job.Status?.Succeeded > 0)
        {
            return new TrialResult(TrialVerdict.Passed);
        }

        var selection = new Selection(state.Layout.Selector(TrialJob.Component));
        ResourceList<V1Pod> pods = await api.ListAsync(KubeResources.Pods, job.Namespace(), selection, cancellationToken);
        V1Pod? latest = pods.Items
            .Where(pod => pod.Metadata.DeletionTimestamp is null && pod.OwnerReferences()?.Any(owner => owner.Uid == job.Uid()) == true)
            .MaxBy(static pod => pod.CreationTimestamp());
        string image = PodParts.AgentOf(next.Template.Spec).Image;
        bool isImageNew = !state.ServerPods.Any(pod => pod.Status?.Phase == "Running" && PodParts.AgentOf(pod.Spec).Image == image);
        var result = TrialResult.Of(latest, state.Now - job.CreationTimestamp() ?? TimeSpan.Zero, isImageNew);

        string? earlier = job.Metadata.Annotation(RefusalAnnotation);
        if (result.Verdict == TrialVerdict.Refused && earlier is null)
        {
            var metadata = new JsonObject { ["annotations"] = new JsonObject { [RefusalAnnotation] = result.Cause } };
            await api.MergeAsync(KubeResources.Jobs, job.Namespace(), job.Name(), new() { ["metadata"] = metadata }, cancellationToken);
        }

        bool hasRun = latest?.Status?.ContainerStatuses?.Any(static container => PodTrouble.EndOf(container) is not null) == true;
        return result.Verdict is TrialVerdict.Running or TrialVerdict.Skipped && earlier is not null && !hasRun
            ? new TrialResult(TrialVerdict.Refused, earlier)
            : result;
    }

    /// <summary>A pod without the source of a volume only waits, and its status does not say why.</summary>
    private async Task<string?> MissingVolumeAsync(ClusterLayout layout, NewTemplate next, CancellationToken cancellationToken)
    {
        foreach (V1Volume volume in next.Template.Spec.Volumes ?? [])
        {
            if (volume.Secret is { Optional: not true, SecretName: { Length: > 0 } secret }
                && await api.GetSecretAsync(layout, secret, cancellationToken) is null)
            {
                return "the Secret " + secret;
            }

            if (volume.ConfigMap is { Optional: not true, Name: { Length: > 0 } map } && map != next.Configuration.Name()
                && await api.GetAsync(KubeResources.ConfigMaps, layout.Namespace, map, cancellationToken) is null)
            {
                return "the ConfigMap " + map;
            }
        }

        return null;
    }
}
