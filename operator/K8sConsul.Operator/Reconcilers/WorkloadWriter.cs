using System.Net;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Writes the servers' StatefulSet and the agents' DaemonSet, each with its configuration and the state of its rollout.</summary>
internal sealed class WorkloadWriter(KubeApi api, ObjectApplier objects, PodFitter fitter, TemplateTrial trial, SuccessorCheck successors)
{
    /// <summary>Fits a workload that was rendered from the spec to its namespace, and tries its template.</summary>
    /// <param name="operation">What the status shows while the trial runs.</param>
    /// <returns>Whether it may be written now.</returns>
    /// <exception cref="ReconcileException">Its pods would not start.</exception>
    public async Task<bool> AdmitsAsync<T>(
        ReconcileContext context,
        Workload<T> workload,
        T wanted,
        V1ConfigMap configuration,
        string operation,
        CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        await fitter.FitAsync(wanted, workload.Live, context.Cluster, cancellationToken);
        string hash = workload.HashOf(wanted);
        V1PodTemplateSpec template = workload.TemplateOf(wanted);
        var next = new NewTemplate(workload.Name, template, configuration, hash)
        {
            IsKnown = hash == workload.Hash || hash == workload.Rollout?.ProvenHash,
            HasWorkload = workload.Live is not null,
            Successor = Successor.Of(workload, template, context.Layout.Namespace),
        };
        return await trial.AdmitsAsync(context, next, operation, cancellationToken);
    }

    /// <summary>Whether pods could return to the present template. If none runs, only the API server can tell.</summary>
    /// <remarks>It is asked also without <c>rollout.trial</c>: servers that return to a forbidden template would stay away.</remarks>
    public async Task<bool> CanFallBackAsync<T>(Workload<T> workload, T wanted, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        bool isInDoubt = workload.HashOf(wanted) != workload.Hash && workload.Pods.Count == 0;
        return !isInDoubt
            || Successor.Of(workload) is not { } present
            || !await successors.IsForbiddenAsync(present.Pod, cancellationToken);
    }

    /// <returns>The workload as it is afterwards.</returns>
    /// <exception cref="ReconcileException">A pod would be stopped for one that the API server refuses.</exception>
    public async Task<T?> WriteAsync<T>(
        ReconcileContext context,
        Workload<T> workload,
        T wanted,
        DesiredObject configuration,
        StoredRollout? rollout,
        CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        ClusterLayout layout = context.Layout;
        if (workload.RollsBackTo(wanted)
            && await RefusalOfRolloutAsync(context, workload, workload.TemplateOf(wanted), cancellationToken) is not null)
        {
            // The change must reach no further pod, although those that have it cannot return yet.
            Rollout stored = workload.Rollout!.Progress;
            Rollout givenUp = stored.IsGivenUp ? stored : new Rollout { IsSetBack = true };
            return await ContinueAsync(context, workload, givenUp, cancellationToken);
        }

        if (rollout is not null && ChoosesPod(workload, rollout.Progress))
        {
            var successor = Successor.Of(workload, workload.TemplateOf(wanted), layout.Namespace);
            await successors.RequireAsync(context, successor, mayBeCached: true, cancellationToken);
        }

        if (rollout is { Progress.Reach: Reach.None } && workload.Live is not null && workload.HashOf(wanted) != workload.Hash)
        {
            await ValidateAsync(workload.Build(wanted, workload.TemplateOf(wanted), rollout: null), cancellationToken);
        }

        if (rollout is not null)
        {
            rollout = rollout with { Progress = await PauseIfRefusedAsync(context, workload, rollout, cancellationToken) };
        }

        DesiredObject<T> built = workload.Build(wanted, workload.TemplateOf(wanted), rollout);
        string mounted = configuration.Content.Name();
        await objects.PruneAsync(layout, workload.ConfigMaps, mounted, built.Typed.Metadata, workload.Live?.Metadata, cancellationToken);
        await objects.RemoveForeignProbesAsync(built, workload.Live, workload.TemplateOf, cancellationToken);
        await objects.ApplyWorkloadAsync(layout, configuration, built, exists: workload.Live is not null, cancellationToken);
        return await api.Cache.GetAsync(workload.Resource, layout.Namespace, workload.Name, cancellationToken);
    }

    /// <summary>Continues a rollout with the stored templates, while the spec cannot be written.</summary>
    /// <param name="progress">Null: the rollout is over.</param>
    /// <returns>The workload as it is afterwards.</returns>
    public async Task<T?> ContinueAsync<T>(
        ReconcileContext context, Workload<T> workload, Rollout? progress, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (workload is not { Rollout: { } stored, Live: { Metadata.DeletionTimestamp: null } live })
        {
            return workload.Live;
        }

        ClusterLayout layout = context.Layout;
        if (progress is not null)
        {
            var successor = Successor.Of(workload, stored.Next, layout.Namespace);
            if (ChoosesPod(workload, progress)
                && await successors.RefusalAsync(context, successor, mayBeCached: true, cancellationToken) is not null)
            {
                // The status already says why the workload is not written.
                progress = stored.Progress;
            }

            progress = await PauseIfRefusedAsync(context, workload, stored with { Progress = progress }, cancellationToken);
            if (StoredRollout.TextOf(progress) == StoredRollout.TextOf(stored.Progress))
            {
                return live;
            }
        }

        DesiredObject<T> built = workload.Build(live, stored.Next, progress is null ? null : stored with { Progress = progress });
        await objects.RemoveForeignProbesAsync(built, live, workload.TemplateOf, cancellationToken);
        await objects.SetAsync(layout, built, isWanted: true, cancellationToken);
        return await api.Cache.GetAsync(workload.Resource, layout.Namespace, workload.Name, cancellationToken);
    }

    /// <summary>A refusal can begin during a rollout, and Kubernetes would go on stopping pods for successors that never come.</summary>
    private async Task<Rollout> PauseIfRefusedAsync<T>(
        ReconcileContext context, Workload<T> workload, StoredRollout rollout, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        if (!workload.IsRolledByKubernetes)
        {
            return rollout.Progress;
        }

        string? refusal = await RefusalOfRolloutAsync(context, workload, rollout.Offered, cancellationToken);
        if (refusal is null)
        {
            return rollout.Progress with { IsPaused = false };
        }

        // Before a change begins, a refusal of the proven template is no obstacle. The change may well be its remedy.
        if (rollout.Progress.Reach != Reach.None)
        {
            context.Failures.Add(new Problem(SuccessorCheck.Reason, SuccessorCheck.Describe(refusal)));
        }
        else if (rollout.Progress.IsGivenUp)
        {
            context.Failures.Add(new Problem(
                SuccessorCheck.Reason,
                $"no agent returns to the last proven template, because its pod would be refused: {refusal}. Remove that obstacle"));
        }

        return rollout.Progress with { IsPaused = true };
    }

    /// <returns>Why the pods that Kubernetes would still replace could not get the template, or null.</returns>
    private Task<string?> RefusalOfRolloutAsync<T>(
        ReconcileContext context, Workload<T> workload, V1PodTemplateSpec template, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        // The sizes tell which pods are left. Revisions cannot, because they are unknown just after each write of the workload.
        V1Pod[] left =
            [.. workload.Pods.Where(pod => pod.Metadata.DeletionTimestamp is null && !QuotaRoom.HasSizeOf(pod.Spec, template.Spec))];
        Successor successor = Successor.Of(workload, template, context.Layout.Namespace).InPlaceOf(left);
        return successors.RefusalAsync(context, successor, mayBeCached: true, cancellationToken);
    }

    /// <summary>A change is at first only stored in annotations, where the API server would not find an invalid template.</summary>
    /// <remarks>The dry run creates the workload, because an apply would merge the template with the fields of other managers.</remarks>
    private async Task ValidateAsync<T>(DesiredObject<T> changed, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        try
        {
            await api.CreateAsync(changed.Resource, (T)changed.Content, cancellationToken, dryRun: true);
        }
        catch (KubeApiException refused) when (IsOnlyOfCreation(refused))
        {
            // The write that follows is judged as an update.
        }

        // The name is taken, or a quota or a policy refuses new workloads. The validation comes before those checks.
        static bool IsOnlyOfCreation(KubeApiException refused) =>
            refused.Code is HttpStatusCode.Conflict or HttpStatusCode.Forbidden or HttpStatusCode.BadRequest
            || (refused.Code == HttpStatusCode.UnprocessableEntity
                && !refused.ServerMessage.Contains(" is invalid: ", StringComparison.Ordinal));
    }

    /// <summary>Whether this write leads to the stop of a pod. The trial may be long past.</summary>
    private static bool ChoosesPod<T>(Workload<T> workload, Rollout next)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        bool isStillToStop = workload.Pods.Any(pod => pod.Uid() == next.Turn?.PodUid && pod.Metadata.DeletionTimestamp is null);
        return next.Reach == Reach.One && (workload.Rollout?.Progress.Reach == Reach.None || isStillToStop);
    }
}
