using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Decides whether servers and agents run the mesh. They keep running it until the last injected pod is gone.</summary>
internal sealed class MeshStageReconciler(KubeApi api, TimeProvider time) : ISubReconciler
{
    private readonly PodCensus _injected =
        new(api, new Selection($"{MeshAnnotations.Status}={MeshAnnotations.Injected}"), static _ => TimeSpan.Zero, time);

    public string Name => "Mesh";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.Cluster.Spec.Mesh is { Enabled: true } mesh)
        {
            if (await MissingPrerequisiteAsync(context, cancellation) is { } missing)
            {
                context.Reports.Mesh = new MeshReport("MeshUnavailable", "mesh.enabled needs " + missing);
                throw new ReconcileException(context.Reports.Mesh.Reason, context.Reports.Mesh.Message);
            }

            context.Refusals.AddRange(InvalidNames(mesh).Take(1).Select(message => new Problem("InvalidSpec", message)));
            ReportSelection(context, mesh);
            context.Layout = context.Layout with { Mesh = MeshIdentities.Of(context.Cluster) };
        }
        else if (context.Layout.Mesh is { } running)
        {
            await DrainAsync(context, running, cancellation);
        }
    }

    private async Task DrainAsync(ReconcileContext context, MeshIdentities running, CancellationToken cancellationToken)
    {
        // In another generation, the mesh may have been on and have got new pods.
        PodCount? pods = await _injected.CountAsync(context.Layout, $"{context.Cluster.Metadata.Generation}", IsMember, cancellationToken);
        if (pods is null)
        {
            context.Reports.Mesh = new MeshReport("Draining", "the mesh runs until its pods are gone, which are being counted");
        }
        else if (pods.Count > 0)
        {
            context.Reports.Mesh = new MeshReport(
                "Draining", $"the mesh runs until its {pods.Count} pods are gone: restart them, for example {pods.First}");
        }
        else
        {
            context.Layout = context.Layout with { Mesh = null };
        }

        bool IsMember(V1Pod pod) => MeshPod.ClusterOf(pod) == running.Cluster && pod.Status?.Phase is not ("Succeeded" or "Failed");
    }

    /// <summary>Reports a selection of namespaces that the webhooks cannot follow.</summary>
    private static void ReportSelection(ReconcileContext context, MeshSpec mesh)
    {
        string fault;
        if (WebhookConfiguration.HasTooManyNamespaces(mesh))
        {
            fault = $"mesh.namespaces: it is too long: list at most {WebhookConfiguration.NamespacesMax} namespaces, or remove the field";
        }
        else if (NamespaceSelector.WhyInvalid(mesh) is { } invalid)
        {
            fault = "mesh.namespaceSelector: " + invalid;
        }
        else
        {
            return;
        }

        if (mesh.InjectByDefault == true)
        {
            fault += ". Until then, injectByDefault uses the last valid selector, or is off without one";
            context.Reports.Mesh = new MeshReport("InvalidSpec", fault);
        }

        context.Refusals.Add(new Problem("InvalidSpec", fault));
    }

    /// <summary><see cref="MeshIdentities.Of"/> skips these.</summary>
    private static IEnumerable<string> InvalidNames(MeshSpec mesh) =>
    [
        .. (mesh.Namespaces ?? [])
            .Where(name => !MeshIdentities.IsDnsLabel(name) || MeshSpec.SystemNamespaces.Contains(name, StringComparer.Ordinal))
            .Select(name => $"mesh.namespaces: \"{name}\" is invalid or a system namespace: remove it"),
        .. (mesh.Identities ?? []).SelectMany(identity => identity.Services).Where(name => !MeshIdentities.IsPlainName(name))
            .Select(name => $"mesh.identities: \"{name}\" is not granted: use a DNS label without -- or -sidecar-proxy, other than consul"),
    ];

    private async Task<string?> MissingPrerequisiteAsync(ReconcileContext context, CancellationToken cancellation) =>
        context.Cluster.Spec is not { Agents: { Enabled: true, Join: null or [] }, Registrator.Enabled: true }
            ? "agents.enabled and registrator.enabled, without agents.join"
        : context.Layout.Platform.Webhook is null ? "an operator with --webhook-service: upgrade the chart, with connectInject.enabled=true"
        : context.Layout.Mesh is null && !(await KubernetesVersion.ReadAsync(api, cancellation)).HasLocalServices ? "Kubernetes 1.22"
        : null;
}
