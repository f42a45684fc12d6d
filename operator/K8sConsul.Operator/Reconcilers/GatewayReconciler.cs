using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Gateways;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Runs the gateways of spec.gateways, and removes those that it no longer lists. An invalid one stays as it was.</summary>
internal sealed class GatewayReconciler(KubeApi api, IConsulGateway consul, ObjectApplier objects, PodFitter fitter) : ISubReconciler
{
    public string Name => "Gateways";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        if (!GatewayReport.Concerns(context.Cluster))
        {
            return;
        }

        try
        {
            context.Reports.Gateways = await SyncAsync(context, cancellationToken);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            context.Reports.Gateways = Fail(context, failure);
        }
    }

    private async Task<GatewayReport> SyncAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        ClusterLayout layout = context.Layout;
        GatewaySpec[] listed = [.. context.Cluster.Spec.Gateways?.All() ?? []];
        bool hasMesh = context.Cluster.Spec.Mesh is { Enabled: true };
        GatewayObjects[] declared = [.. listed.Where(_ => hasMesh).Select(spec => new GatewayObjects(layout, spec))];
        ResourceList<V1Deployment> found =
            await api.Cache.ListAsync(KubeResources.Deployments, layout.Namespace, GatewayObjects.SelectionOf(layout), cancellationToken);
        await RemoveOthersAsync(layout, declared, found.Items, cancellationToken);
        await ResumeAsync(declared, found.Items, cancellationToken);
        if (declared.Length > 0 && WhyNotRunnable(context) is { } obstacle)
        {
            return obstacle;
        }

        var identities = MeshIdentities.Of(context.Cluster);
        if (identities.HasAcls)
        {
            if (context.State.AclServer is not { } server)
            {
                return GatewayReport.WaitingForServers;
            }

            IEnumerable<GatewayObjects> named = declared
                .Where(one => identities.HasGateway(one.Spec.Kind(), one.Spec.Name))
                .DistinctBy(one => one.Name, StringComparer.Ordinal);
            await new GatewayAclWriter(consul, server, layout).SyncAsync([.. named], cancellationToken);
        }

        if (declared.Length == 0)
        {
            return listed.Length == 0 ? GatewayReport.Off : Refuse(context, "InvalidSpec", "spec.gateways needs spec.mesh.enabled");
        }

        V1Service? agent =
            await api.Cache.GetAsync(KubeResources.Services, layout.Namespace, MeshObjects.LocalAgentName(layout), cancellationToken);
        List<GatewayReport> reports = [];
        foreach (GatewayObjects gateway in declared)
        {
            reports.Add(await ApplyAsync(context, gateway, agent?.Spec.ClusterIP, cancellationToken));
        }

        return reports.Find(report => !report.IsReady) ?? GatewayReport.Ready;
    }

    /// <summary>A gateway gets an image only after a server has shown that the image can run one. Its pods would crash otherwise.</summary>
    /// <returns>Null if gateways can be applied.</returns>
    private static GatewayReport? WhyNotRunnable(ReconcileContext context)
    {
        if (context.Layout.Mesh is null)
        {
            return new GatewayReport("MeshUnavailable", "the condition MeshReady says why the cluster has no mesh");
        }

        string[] servers = [.. context.ReadyServersOfImage];
        if (context.State.Observed.Consensus is not { } consensus || servers.Length == 0)
        {
            return GatewayReport.WaitingForServers;
        }

        return servers.Intersect(consensus.ServersWithoutRelease, StringComparer.Ordinal).Any()
            ? Refuse(context, "ImageTooOld", $"{context.Image} cannot run spec.gateways: set image to version 2.1 or later, or remove them")
            : null;
    }

    /// <summary>A gateway that fails stops no other one.</summary>
    private async Task<GatewayReport> ApplyAsync(
        ReconcileContext context, GatewayObjects gateway, string? agentIp, CancellationToken cancellationToken)
    {
        ClusterLayout layout = context.Layout;
        if (GatewayRules.WhyInvalid(context.Cluster, gateway.Spec) is { } invalid)
        {
            return Refuse(context, "InvalidSpec", invalid);
        }

        try
        {
            DesiredObject<V1Deployment> deployment = gateway.Deployment(context.Image, agentIp);
            V1Deployment? live = await api.Cache.GetAsync(KubeResources.Deployments, layout.Namespace, gateway.Name, cancellationToken);
            await fitter.FitAsync(deployment.Typed, live, context.Cluster, cancellationToken);
            await objects.ApplyWorkloadAsync(layout, gateway.Account(), deployment, exists: live is not null, cancellationToken);
            await objects.SetAsync(layout, gateway.Service(), gateway.HasService, cancellationToken);
            await objects.SetAsync(layout, gateway.DisruptionBudget(), gateway.HasDisruptionBudget, cancellationToken);
        }
        catch (Exception failure) when (failure is KubeApiException or ReconcileException)
        {
            return Fail(context, failure);
        }

        return GatewayReport.Of(
            gateway,
            await api.Cache.GetAsync(KubeResources.Deployments, layout.Namespace, gateway.Name, cancellationToken),
            await api.Cache.GetAsync(KubeResources.Services, layout.Namespace, gateway.Name, cancellationToken));
    }

    /// <summary>After a hibernation, gateways start with the template that they had, even while they cannot get a new one.</summary>
    private async Task ResumeAsync(GatewayObjects[] declared, IEnumerable<V1Deployment> found, CancellationToken cancellationToken)
    {
        foreach (V1Deployment stopped in found.Where(static live => live.Spec.Replicas == 0))
        {
            if (Array.Find(declared, one => one.Name == stopped.Name()) is { Spec.Replicas: > 0 and var replicas })
            {
                await api.ScaleAsync(KubeResources.Deployments, stopped, replicas, cancellationToken);
            }
        }
    }

    private async Task RemoveOthersAsync(
        ClusterLayout layout, GatewayObjects[] declared, IEnumerable<V1Deployment> found, CancellationToken cancellationToken)
    {
        foreach (V1Deployment live in found)
        {
            if (GatewayObjects.Of(layout, live) is not { } gateway || declared.Any(one => one.AccountName == gateway.AccountName))
            {
                continue;
            }

            // The Deployment goes last, because the next reconcile finds the rest by it.
            DesiredObject deployment = gateway.Deployment(image: "", agentIp: null);
            foreach (DesiredObject part in (DesiredObject[])[gateway.Service(), gateway.DisruptionBudget(), gateway.Account(), deployment])
            {
                await objects.SetAsync(layout, part, isWanted: false, cancellationToken);
            }
        }
    }

    private static GatewayReport Refuse(ReconcileContext context, string reason, string message)
    {
        context.Refusals.Add(new Problem(reason, message));
        return new GatewayReport(reason, message);
    }

    private GatewayReport Fail(ReconcileContext context, Exception failure)
    {
        var problem = Problem.Of(Name, failure);
        context.Failures.Add(problem);
        return new GatewayReport(problem.Reason, problem.Message);
    }
}
