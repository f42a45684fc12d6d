using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Snapshots;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Keeps or removes what injected pods need: the webhook, the Service of the local agent, its CAs, and the login.</summary>
internal sealed class MeshReconciler(KubeApi api, IConsulGateway consul, ObjectApplier objects, TimeProvider time) : ISubReconciler
{
    private readonly WebhookRegistration _webhook = new(api, time);
    private readonly CaBundlePublisher _bundles = new(api, time);
    private readonly MeshLoginWriter _login = new(api, consul);

    /// <summary>Its lifetime is how long drift lasts, and how long a new service account key of Kubernetes is unknown.</summary>
    private readonly ExpiringCache _synced = new(TimeSpan.FromSeconds(30), time);

    public string Name => "Mesh";

    public async Task ReconcileAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (!MeshReport.Concerns(context.Cluster) && context.State.Layout.Mesh is null)
        {
            return;
        }

        ClusterLayout layout = context.Layout;
        try
        {
            await SyncWebhookAsync(context, cancellation);
            await objects.SetAsync(layout, MeshObjects.LocalAgent(layout), isWanted: layout.Mesh is not null, cancellation);
            await PublishCaAsync(context, cancellation);
            bool isLoginSynced = layout.Access == AccessStage.Off || await TrySyncLoginAsync(context, cancellation);
            context.Reports.Mesh ??= isLoginSynced
                ? await ReportAsync(context, cancellation)
                : new MeshReport("WaitingForServers", "the auth method is updated when the servers have a leader and ACLs");
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            var problem = Problem.Of(Name, failure);
            context.Reports.Mesh = new MeshReport(problem.Reason, problem.Message);
            throw;
        }
    }

    /// <summary>What the operator has no permission to delete does not block the deletion of the cluster.</summary>
    public async Task FinalizeAsync(ClusterLayout layout, CancellationToken cancellation)
    {
        await _webhook.TrySyncAsync(layout.Platform, cancellation);
        if (MeshReport.Concerns(layout.Cluster) && layout.Cluster.Status?.Tls is not null)
        {
            await _bundles.PublishAsync(layout, bundle: null, cancellation);
        }
    }

    private async Task SyncWebhookAsync(ReconcileContext context, CancellationToken cancellation)
    {
        (string key, string version) = ($"webhook {context.Cluster.Uid()}", $"{context.Cluster.Generation()}");
        if (_synced.Has(key, version))
        {
            return;
        }

        string configuration = "the MutatingWebhookConfiguration " + WebhookConfiguration.NameOf(api.Namespace);
        if (await _webhook.TrySyncAsync(context.Layout.Platform, cancellation))
        {
            _synced.Set(key, version);
        }
        else if (MeshChoice.HasMesh(context.Cluster))
        {
            throw new ReconcileException(
                "WebhookForbidden",
                $"the operator may not write {configuration} or the Secret {WebhookCertificate.SecretName}: "
                + "upgrade the chart with connectInject.enabled=true");
        }
        else
        {
            context.Warnings.Add(new Problem("WebhookForbidden", $"the operator may not delete {configuration}: delete it if it exists"));
        }
    }

    private async Task PublishCaAsync(ReconcileContext context, CancellationToken cancellation)
    {
        ClusterLayout layout = context.Layout;
        if (layout.Tls == TlsStage.Off && context.Cluster.Status?.Tls is null)
        {
            return;
        }

        V1Secret? certificate = await api.GetSecretAsync(layout, layout.ServerCertificateSecretName, cancellation);
        if (certificate is not null || layout.Mesh is null)
        {
            string? bundle = certificate.Entry(ClusterCertificates.CaBundleEntry);
            List<string> refusals = await _bundles.PublishAsync(layout, bundle, cancellation);
            context.Warnings.AddRange(refusals.Select(refusal => new Problem("CaBundleRefused", refusal)));
        }
    }

    private async Task<bool> TrySyncLoginAsync(ReconcileContext context, CancellationToken cancellation)
    {
        // A restored snapshot may have other rules.
        MeshIdentities? identities = context.Layout.Mesh;
        string key = $"login {context.Cluster.Uid()}";
        string version = $"{identities?.ToJson()} {context.Cluster.GetAnnotation(RestoreController.RestoredAnnotation)}";
        if (_synced.Has(key, version))
        {
            return true;
        }

        if (context.State.AclServer is not { } server)
        {
            return false;
        }

        _synced.Remove(key);
        await (identities is null ? _login.RemoveAsync(server, cancellation) : _login.EnsureAsync(server, identities, cancellation));
        _synced.Set(key, version);
        return true;
    }

    private async Task<MeshReport> ReportAsync(ReconcileContext context, CancellationToken cancellation)
    {
        if (context.Layout.Mesh is null && context.Cluster.Spec.Mesh is not { Enabled: true })
        {
            return MeshReport.Off;
        }

        if (context.Layout.Mesh is not { } mesh || context.State is not { Consul: not null, Layout.Mesh: not null }
            || context.State.Observed.Pods.Any(pod => pod.IsOutdated && !context.State.IsAbsent(pod)))
        {
            return new MeshReport("WaitingForServers", "the servers are starting or being updated");
        }

        // An agent that starts on a new or returning node takes nothing from a mesh that the others serve.
        var agents = AgentHealth.Of(context.State);
        if (!agents.IsReady && !(agents.IsUpdating && context.State.AgentRollout.IsRolledOut && MeshReport.WasReady(context.Cluster)))
        {
            return new MeshReport("WaitingForAgents", agents.Message);
        }

        string marker = (await KubernetesVersion.ReadAsync(api, cancellation)).HasMatchConditions ? "annotation" : "label";
        string message = $"pods with the {marker} {MeshAnnotations.Inject}=true get a proxy";
        return mesh.HasAcls && context.Cluster.Spec.Acl.DefaultPolicy == "deny"
            ? new MeshReport("Injecting", message, IsReady: true)
            : new MeshReport(
                "IdentitiesNotEnforced",
                message + ", but anyone who reaches an agent can get any identity: set acl.enabled, with defaultPolicy deny",
                IsReady: true);
    }
}
