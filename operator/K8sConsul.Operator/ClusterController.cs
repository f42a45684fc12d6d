using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator;

/// <summary>Keeps a ConsulCluster running: the objects around the servers each time, then at most one step about the servers themselves.</summary>
/// <param name="ownImage">What servers and agents run when the spec names no image.</param>
public sealed partial class ClusterController(
    KubeApi api,
    ConsulGateway consul,
    EventRecorder events,
    NoteWriter notes,
    string ownImage,
    TimeProvider time,
    ILogger<ClusterController> logger) : IController<ConsulCluster>, IFinalizer<ConsulCluster>
{
    private readonly ClusterReader _reader = new(api, consul, time);
    private readonly ObjectKeeper _objects = new(api, time);
    private readonly StepExecutor _executor = new(api, consul);
    private readonly GossipRotation _gossip = new(api, consul);
    private readonly AccessControl _access = new(api, consul, time);
    private readonly CertificateKeeper _certificates = new(api, consul, time);
    private readonly FederationKeeper _federation = new(api, consul, time);
    private readonly DnsForwarder _forwarder = new(api, time);
    private bool? _servesBudgets;

    public Platform Platform { get; init; } = Platform.Default;

    public string Identifier => "k8sconsul.io/cleanup";

    public async Task<TimeSpan?> ReconcileAsync(ConsulCluster entity, CancellationToken cancellation)
    {
        ClusterTokens? tokens = await TokensAsync(entity, cancellation).ConfigureAwait(false);
        ClusterState state = await _reader.ReadAsync(entity, tokens?.ManagementToken ?? string.Empty, cancellation).ConfigureAwait(false);
        string image = ClusterLayout.ImageOf(entity, ownImage);
        bool isChangingKey = false;
        CertificateReport? certificates = null;
        WanView? wan = null;
        if (!entity.Spec.Paused)
        {
            (state, wan) = await _federation.EnsureAsync(state, cancellation).ConfigureAwait(false);
        }

        Step step = entity.Spec.Paused ? new Rest() : ServerPlan.Next(WantedOf(entity), state.Observed);
        if (!entity.Spec.Paused)
        {
            (state, step) = await ContinueAccessAsync(state, step, tokens, cancellation).ConfigureAwait(false);
            (state, step) = await ContinueTlsAsync(state, step, cancellation).ConfigureAwait(false);
            certificates = await EnsureCertificatesAsync(state, tokens?.ManagementToken ?? string.Empty, cancellation).ConfigureAwait(false);
            isChangingKey = await EnsureAsync(state, image, certificates, cancellation).ConfigureAwait(false);
            if (step is not (Rest or Wait or Stuck))
            {
                LogStep(ObjectKey.Of(entity), step.GetType().Name, step.Reason);
                await _executor.ExecuteAsync(step, state, image, cancellation).ConfigureAwait(false);
                await events.RecordAsync(entity, step.GetType().Name, step.Reason, isWarning: false, cancellation).ConfigureAwait(false);
            }
        }

        ForwardingState? forwarding = entity.Spec.Paused ? null : await _forwarder.EnsureAsync(state.Layout, cancellation).ConfigureAwait(false);
        (FederationStatus, FederationReport)? federation = wan is null ? null : await _federation.ReportAsync(state, wan, cancellation).ConfigureAwait(false);
        ConsulClusterStatus status = StatusWriter.Of(state, step, forwarding, certificates, federation, time.GetUtcNow().UtcDateTime);
        await WriteStatusAsync(entity, status, cancellation).ConfigureAwait(false);
        notes.Write(state, step, status, cancellation);

        // Consul itself tells nobody when its health changes, so the operator asks: often while something is under way.
        return step is Rest && !isChangingKey && certificates?.IsWaiting != true ? TimeSpan.FromSeconds(10) : TimeSpan.FromSeconds(1);
    }

    public async Task<TimeSpan?> FinalizeAsync(ConsulCluster entity, CancellationToken cancellation)
    {
        // What belongs to the namespace goes with its owner. These have none. Names are forwarded no longer than somebody answers them.
        var layout = new ClusterLayout(entity, entity.Metadata.Name);
        await _forwarder.RemoveAsync(layout, cancellation).ConfigureAwait(false);
        foreach (DesiredObject orphan in SharedObjects.RegistratorAccess(layout))
        {
            await orphan.DeleteAsync(api, cancellation).ConfigureAwait(false);
        }

        if (entity.Spec.Servers.Storage.Retention == "Delete")
        {
            // Claims stay until their pods are gone, which Kubernetes sees to.
            ResourceList<V1PersistentVolumeClaim> claims =
                await api.ListAsync(KubeResources.PersistentVolumeClaims, layout.Namespace, Selection.All, cancellation).ConfigureAwait(false);
            foreach (V1PersistentVolumeClaim claim in claims.Items.Where(claim => claim.Metadata.Name.StartsWith($"data-{layout.ServersName}-", StringComparison.Ordinal)))
            {
                await api.DeleteAsync(KubeResources.PersistentVolumeClaims, layout.Namespace, claim.Metadata.Name, cancellation).ConfigureAwait(false);
            }

            await api.DeleteAsync(KubeResources.Secrets, layout.Namespace, layout.GossipSecretName, cancellation).ConfigureAwait(false);
            await api.DeleteAsync(KubeResources.Secrets, layout.Namespace, layout.AclSecretName, cancellation).ConfigureAwait(false);
        }

        return null;
    }

    private static Wanted WantedOf(ConsulCluster cluster) => new()
    {
        Replicas = cluster.Spec.Servers.Replicas,
        UpdatePartition = cluster.Spec.Servers.UpdatePartition,
        VolumeSize = cluster.Spec.Servers.Storage.Size.ToInt64(),
        DeletesVolumes = cluster.Spec.Servers.Storage.Retention == "Delete",
        RecoversQuorum = cluster.Metadata.Annotations?.TryGetValue(Recovery.ConsentAnnotation, out string? uid) == true && uid == cluster.Metadata.Uid,
    };

    /// <returns>Null: the cluster has no access control.</returns>
    private async Task<ClusterTokens?> TokensAsync(ConsulCluster cluster, CancellationToken cancellation)
    {
        if (!cluster.Spec.Acl.Enabled && cluster.Status?.AccessControl != true)
        {
            return null;
        }

        try
        {
            return await _access.EnsureSecretAsync(new ClusterLayout(cluster, cluster.Metadata.Name), cancellation).ConfigureAwait(false);
        }
        catch (InvalidOperationException mistake)
        {
            // It is the user's, who reads Events sooner than this program's log.
            await events.RecordAsync(cluster, "TokenMissing", mistake.Message, isWarning: true, cancellation).ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Makes sure of the tokens that pods need, and decides what pods are told about access control from now on. A new stage restarts them.</summary>
    private async Task<(ClusterState State, Step Step)> ContinueAccessAsync(ClusterState state, Step step, ClusterTokens? tokens, CancellationToken cancellation)
    {
        ConsulCluster cluster = state.Cluster;
        AccessStage present = state.Layout.Access;
        bool isNew = !state.Observed.IsBootstrapped;
        if (!cluster.Spec.Acl.Enabled && present != AccessStage.Off && !isNew)
        {
            await events.RecordAsync(
                cluster, "AccessControlUnchanged", "acl.enabled cannot be turned off again: this cluster goes on with access control", isWarning: true, cancellation).ConfigureAwait(false);
        }

        // A server that has no access control, and perhaps leads, knows nothing of tokens.
        bool haveServersIt = present != AccessStage.Off && state.ServerPods.All(server => ClusterTokens.ModeOf(server.Metadata) != AccessMode.Off);

        // Another datacenter that manages the tokens has to be joined first.
        bool isPrimaryThere = state.Layout.Primary is not { } primary
            || cluster.Status?.Federation?.Datacenters?.Any(other => other.Name == primary && other.Servers > 0) == true;
        if (tokens is not null && haveServersIt && isPrimaryThere && state.Consul is { } view)
        {
            await _access.EnsureTokensAsync(state.Layout, view.Address, tokens, cancellation).ConfigureAwait(false);
        }

        bool isChanging = !isNew && (cluster.Spec.Acl.Enabled ? present != AccessStage.On : present is not (AccessStage.Off or AccessStage.On));
        bool isReached = isChanging && isPrimaryThere && step is Rest && await AccessStages.IsReachedAsync(api, state, time.GetUtcNow().UtcDateTime, cancellation).ConfigureAwait(false);
        AccessStage next = AccessPlan.Next(cluster.Spec.Acl.Enabled, present, isNew, isReached);
        if (isChanging && next != present)
        {
            await events.RecordAsync(cluster, Operations.ChangeAcl, $"access control goes from {present} to {next}", isWarning: false, cancellation).ConfigureAwait(false);
        }

        return (
            state with { Layout = state.Layout with { Access = next } },
            step is Rest && isChanging ? new Wait(Operations.ChangeAcl, $"servers and agents change to the stage {next} of access control") : step);
    }

    /// <summary>Decides what pods are told about TLS from now on. A new stage restarts them.</summary>
    private async Task<(ClusterState State, Step Step)> ContinueTlsAsync(ClusterState state, Step step, CancellationToken cancellation)
    {
        TlsStage stage = await TlsStages.NextAsync(api, state, step is Rest, time.GetUtcNow().UtcDateTime, cancellation).ConfigureAwait(false);
        if (state.Observed.IsBootstrapped && stage != state.Layout.Tls)
        {
            await events.RecordAsync(state.Cluster, Operations.ChangeTls, $"TLS goes from {state.Layout.Tls} to {stage}", isWarning: false, cancellation).ConfigureAwait(false);
        }

        state = state with { Layout = state.Layout with { Tls = stage } };
        bool isComplete = stage == ClusterCertificates.Wanted(state.Cluster.Spec.Tls) && state.ServerPods.All(server => ClusterCertificates.StageOf(server.Metadata) == stage);
        return (state, step is Rest && !isComplete ? new Wait(Operations.ChangeTls, $"servers and agents change to the stage {stage} of TLS") : step);
    }

    /// <returns>Null: the cluster has no use for certificates.</returns>
    private async Task<CertificateReport?> EnsureCertificatesAsync(ClusterState state, string token, CancellationToken cancellation)
    {
        if (state.Layout.Tls == TlsStage.Off)
        {
            return null;
        }

        CertificateReport report = await _certificates.EnsureAsync(state, token, cancellation).ConfigureAwait(false);
        foreach (string done in report.Done)
        {
            await events.RecordAsync(state.Cluster, "ChangeCertificates", done, isWarning: false, cancellation).ConfigureAwait(false);
        }

        return report;
    }

    /// <summary>What can be made so at any time without stopping a server.</summary>
    /// <returns>Whether the gossip key is being changed.</returns>
    private async Task<bool> EnsureAsync(ClusterState state, string image, CertificateReport? certificates, CancellationToken cancellation)
    {
        ClusterLayout layout = state.Layout;
        ConsulClusterSpec spec = layout.Cluster.Spec;
        bool isChangingKey = false;
        if (spec.Gossip.Encryption && string.IsNullOrEmpty(spec.Gossip.SecretName))
        {
            V1Secret secret = await _gossip.EnsureKeyAsync(layout, cancellation).ConfigureAwait(false);
            GossipStep step = await _gossip.ContinueAsync(state, secret, cancellation).ConfigureAwait(false);
            isChangingKey = step != GossipStep.None;
            if (!isChangingKey && spec.Federation is not null && layout.Cluster.Metadata.Annotations?.ContainsKey(GossipRotation.RequestAnnotation) == true)
            {
                await events.RecordAsync(
                    layout.Cluster, "GossipKeyUnchanged", "the gossip key stays: other datacenters have it too, and would not know another", isWarning: true, cancellation).ConfigureAwait(false);
            }

            if (isChangingKey)
            {
                await events.RecordAsync(layout.Cluster, "RotateGossipKey", $"the gossip key changes: {step}", isWarning: false, cancellation).ConfigureAwait(false);
            }
        }

        List<DesiredObject> wanted = [.. SharedObjects.Access(layout), .. ServerObjects.Around(layout, Expected(state)), SharedObjects.Http(layout)];
        List<DesiredObject> unwanted = [];
        (spec.Dns.Enabled ? wanted : unwanted).Add(SharedObjects.Dns(layout));
        (spec.Agents.Enabled && spec.Registrator.Enabled ? wanted : unwanted).AddRange(SharedObjects.RegistratorAccess(layout));
        (spec.Agents.Enabled ? wanted : unwanted).AddRange(AgentObjects.All(layout, image, state.Agents));
        if (certificates is not null)
        {
            wanted.Add(ClusterCertificates.Authorities(layout, certificates.Authorities));
        }

        if (ServerObjects.NeedsDisruptionBudget(spec.Servers) && ServerObjects.DisruptionBudget(layout) is { } budget && await ServesBudgetsAsync(cancellation).ConfigureAwait(false))
        {
            wanted.Add(budget);
        }

        foreach (DesiredObject made in wanted)
        {
            await _objects.ApplyAsync(made, cancellation).ConfigureAwait(false);
        }

        foreach (DesiredObject gone in unwanted)
        {
            await _objects.DeleteAsync(gone, cancellation).ConfigureAwait(false);
        }

        if (state.Servers is { } servers)
        {
            await _objects.ApplyAsync(ServerObjects.StatefulSet(layout, image, servers.Spec.Replicas ?? 1, servers, Recovery.Of(servers.Spec.Template.Metadata), state.Observed.IsBootstrapped), cancellation).ConfigureAwait(false);
        }

        return isChangingKey;
    }

    /// <summary>Asked once: Kubernetes before 1.21 has no policy/v1.</summary>
    private async Task<bool> ServesBudgetsAsync(CancellationToken cancellation)
    {
        if (_servesBudgets is not { } serves)
        {
            _servesBudgets = serves = await api.ServesAsync(KubeResources.PodDisruptionBudgets, cancellation).ConfigureAwait(false);
            if (!serves)
            {
                LogNoBudgets();
            }
        }

        return serves;
    }

    /// <summary>How many servers the first leader waits for; null when there was one.</summary>
    private static int? Expected(ClusterState state) =>
        state.Observed.IsBootstrapped ? null : state.Observed.Replicas ?? state.Cluster.Spec.Servers.Replicas;

    private async Task WriteStatusAsync(ConsulCluster cluster, ConsulClusterStatus status, CancellationToken cancellation)
    {
        if (cluster.Status is not null && KubernetesJson.Serialize(cluster.Status) == KubernetesJson.Serialize(status))
        {
            return;
        }

        var next = new ConsulCluster
        {
            Metadata = new V1ObjectMeta { Name = cluster.Metadata.Name, NamespaceProperty = cluster.Metadata.NamespaceProperty },
            Spec = cluster.Spec,
            Status = status,
        };
        await api.ApplyAsync(ConsulCluster.Resource, next, cancellation, subresource: "status").ConfigureAwait(false);
    }

    [LoggerMessage(100, LogLevel.Information, "{Cluster}: {Step}: {Reason}")]
    private partial void LogStep(ObjectKey cluster, string step, string reason);

    [LoggerMessage(101, LogLevel.Information, "this Kubernetes has no policy/v1: a drain of nodes may take several servers at once")]
    private partial void LogNoBudgets();
}
