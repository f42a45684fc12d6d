using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Carries out <see cref="VolumePlan"/>, and reports volumes that cannot follow the spec.</summary>
internal sealed class VolumeReconciler(KubeApi api, ObjectApplier objects) : ISubReconciler
{
    public string Name => "Volumes";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        // A step of the servers may have deleted a claim.
        if (context.Step is not (Rest or Wait or Stuck))
        {
            return;
        }

        ClusterState state = context.State;
        ClusterLayout layout = state.Layout;
        foreach (V1PersistentVolumeClaim claim in state.Claims.Where(claim => Ownership.IsOwnedClaim(claim, layout)))
        {
            if (Ownership.RetentionPatch(claim.Metadata) is { } patch)
            {
                await api.MergeAsync(KubeResources.PersistentVolumeClaims, layout.Namespace, claim.Metadata.Name, patch, cancellation);
            }
        }

        switch (context.Plan.VolumeStep)
        {
            // A new StatefulSet would get its template without a trial.
            case ReplaceStatefulSet replace when !context.IsBlocked(Workloads.Servers) && !context.IsPlanStale:
                await DeleteStatefulSetAsync(state, cancellation);
                Record(context, replace);
                break;
            case GrowVolume grow:
                await GrowAsync(context, grow, cancellation);
                break;
        }

        if (VolumePlan.KeepsStatefulSet(state.Observed) && VolumePlan.HasOutdatedTemplate(context.Wanted, state.Observed))
        {
            ReportKeptTemplate(context);
        }

        if (VolumePlan.Mismatched(context.Wanted, state.Observed) is { } volume)
        {
            Refuse(context, volume.Claim, "cannot shrink or change its StorageClass");
        }
    }

    private async Task DeleteStatefulSetAsync(ClusterState state, CancellationToken cancellationToken)
    {
        ClusterLayout layout = state.Layout;
        V1StatefulSet servers = state.Servers!;

        // No server may return with the configuration from before the first election.
        if (servers.Metadata.Annotation(ServerObjects.BootstrappedAnnotation) == "true")
        {
            var saved = new SavedTemplate(new ServerWorkload(state).Hash!, servers.Status?.UpdateRevision ?? "", state.ServerTemplate!);
            await SavedTemplate.ConfigMap(layout, saved).ApplyAsync(api, cancellationToken);
        }

        await api.DeleteAsync(KubeResources.StatefulSets, layout.Namespace, layout.ServersName, cancellationToken, servers.Uid(), "Orphan");

        // The list of ConfigMaps and the last proven template have gone with it, and the next one knows only what the pods mount.
        var kept = new ConfigMaps(layout.ServersName, [state.ServerTemplate!], state.ServerPods);
        await objects.DeleteConfigMapsAsync(layout, kept.Unused(servers.Metadata), "server", cancellationToken);
    }

    private async Task GrowAsync(ReconcileContext context, GrowVolume grow, CancellationToken cancellation)
    {
        var size = new JsonObject { ["storage"] = grow.Size.ToString(CultureInfo.InvariantCulture) };
        var patch = new JsonObject { ["spec"] = new JsonObject { ["resources"] = new JsonObject { ["requests"] = size } } };
        try
        {
            await api.MergeAsync(KubeResources.PersistentVolumeClaims, context.Layout.Namespace, grow.Claim, patch, cancellation);
            Record(context, grow);
        }
        catch (KubeApiException refused) when (refused.Code is HttpStatusCode.Forbidden or HttpStatusCode.UnprocessableEntity)
        {
            Refuse(context, grow.Claim, $"cannot grow ({Problem.Of(Name, refused).Message})");
        }
    }

    private static void ReportKeptTemplate(ReconcileContext context)
    {
        const string Reason = "new claims get the changed settings only when all servers may get the changed pod template";

        // A partition can last for weeks, in which the cluster is Ready.
        if (context.Plan.Rollout is { Reach: not Reach.All } && context.Wanted.UpdatePartition > 0)
        {
            context.Refusals.Add(new Problem("VolumeUnchanged", Reason));
        }
        else
        {
            context.WaitFor(new Wait(Operations.ExpandVolumes, Reason));
        }
    }

    private static void Record(ReconcileContext context, Step step)
    {
        context.Record(step);
        context.WaitFor(new Wait(step.Operation, step.Reason));
    }

    private static void Refuse(ReconcileContext context, string claim, string cause)
    {
        string request = ReplacementPlan.RequestFor(claim, context.State.Observed.Volumes.Single(volume => volume.Claim == claim).Uid);
        context.Refusals.Add(new Problem(
            "VolumeUnchanged", $"{claim} {cause}: set servers.storage back, or replace the volume with the annotation {request}"));
    }
}
