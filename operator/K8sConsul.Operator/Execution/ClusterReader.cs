using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Timing;

namespace K8sConsul.Operator.Execution;

/// <summary>Observes a cluster: its objects in Kubernetes, and what its servers report.</summary>
public sealed class ClusterReader(KubeApi api, IConsulGateway consul, TimeProvider time)
{
    /// <summary>By a cluster's UID and what it lacks.</summary>
    private readonly RecentMap<(string Uid, string Lack), long> _lackingSince = new(TimeSpan.FromHours(1), time);

    private readonly ReadCache _uncached = new(api, time: null);

    /// <summary>False for a caller that only needs a server. The state then has no agents' pods.</summary>
    public bool ReadsAgentPods { get; init; } = true;

    /// <summary>Null: each read lists the agents' pods.</summary>
    internal AgentWatches? AgentWatches { get; set; }

    /// <param name="isCached">Not for a change of the servers: a decision on an old copy could stop one server too many.</param>
    /// <exception cref="ReconcileException">A foreign StatefulSet has the name of the servers.</exception>
    public async Task<ClusterState> ReadAsync(ConsulCluster cluster, Platform platform, bool isCached, CancellationToken cancellation)
    {
        ClusterState state = await ReadObjectsAsync(isCached ? api.Cache : _uncached, cluster, platform, cancellation);
        ClusterLayout layout = PresentStages.Of(state);
        V1Secret? certificate = layout.Tls != TlsStage.Off || state.ServerPods.Any(HasCertificate)
            ? await api.GetSecretAsync(layout, layout.ServerCertificateSecretName, cancellation)
            : null;
        state = state with
        {
            Layout = layout with { TrustRevision = certificate?.Metadata.Annotation(ClusterCertificates.TrustAnnotation) },
            Observed = ObservedOf(state) with
            {
                NextServerLacks = await NextServerLacksAsync(state, cancellation),
                MissingFor = LackingFor(cluster.Metadata.Uid, "servers", isLacking: LacksServer(state)),
            },
            AgentPods = await AgentPodsAsync(state, certificate, cancellation),
        };
        state = await ReadConsulAsync(state, certificate.Entry(ClusterCertificates.CaBundleEntry), cancellation);
        return state.With(RolloutOf(state));
    }

    public static bool IsReady(V1Pod pod) =>
        pod.Metadata.DeletionTimestamp is null && pod.Status?.Conditions?.Any(condition => condition is { Type: "Ready", Status: "True" }) == true;

    /// <summary>A pod that was started with a certificate is asked by HTTPS, so that nobody can read the token.</summary>
    public static AgentAccess AccessTo(V1Pod pod, ConsulCluster cluster, string token, string? authorities, bool isServer) =>
        HasCertificate(pod)
            ? new AgentAccess(token, authorities ?? string.Empty, ClusterCertificates.RoleName(cluster.Spec, isServer))
            : AgentAccess.Plain with { Token = token };

    public static bool IsServer(V1Pod pod) => pod.Metadata.Label(ClusterLayout.ComponentLabel) == "server";

    public static bool HasCertificate(V1Pod pod) => ClusterCertificates.StageOf(pod.Metadata) != TlsStage.Off;

    private AgentRollout RolloutOf(ClusterState state)
    {
        if (state.Agents is not { } agents)
        {
            return AgentRollout.None;
        }

        ObservedAgents observed = AgentObservation.Of(agents, state);
        TimeSpan missing = LackingFor(state.Cluster.Metadata.Uid, "agents", isLacking: observed.Missing > 0);
        return RolloutPlan.Next(AgentObservation.MaxUnavailableOf(agents), observed with { MissingFor = missing });
    }

    private static bool LacksServer(ClusterState state) =>
        state.Servers is { Spec.Replicas: { } replicas, Metadata.DeletionTimestamp: null }
        && state.ServerPods.Count(pod => OrdinalOf(pod, state.Layout) < replicas) < replicas;

    private async Task<ClusterState> ReadObjectsAsync(
        ReadCache source, ConsulCluster cluster, Platform platform, CancellationToken cancellation)
    {
        (string inNamespace, string name) = ObjectKey.Of(cluster);
        V1StatefulSet? servers = await source.GetAsync(KubeResources.StatefulSets, inNamespace, name + "-server", cancellation);
        if (servers is not null && !Ownership.IsOwned(servers, name, "server"))
        {
            throw Ownership.Conflict(servers, name);
        }

        V1DaemonSet? agents = await source.GetAsync(KubeResources.DaemonSets, inNamespace, name + "-client", cancellation);
        agents = agents is not null && Ownership.IsOwned(agents, name, "client") ? agents : null;
        ClusterLayout layout = ClusterLayout.Of(cluster, servers, agents) with { Platform = platform };
        IReadOnlyList<V1Pod> pods = await ServerPodsAsync(source);
        if (source != _uncached && (cluster.Spec.Acl.Enabled || pods.Any(HasAcls)) && !pods.All(HasCertificate))
        {
            // Without TLS, nothing else keeps the management token from an address that has since become another pod's.
            pods = await ServerPodsAsync(_uncached);
        }

        // After the pods: a claim is created before its pod, so a listed pod without a listed claim has none.
        ResourceList<V1PersistentVolumeClaim> claims =
            await source.ListAsync(KubeResources.PersistentVolumeClaims, inNamespace, Selection.All, cancellation);
        V1ConfigMap? saved = servers is null && pods.Count > 0
            ? await api.GetAsync(KubeResources.ConfigMaps, inNamespace, SavedTemplate.NameOf(layout), cancellation)
            : null;
        return new ClusterState
        {
            Layout = layout,
            Now = time.GetUtcNow().UtcDateTime,
            Servers = servers,
            Agents = agents,
            StoredServerRollout = StoredRollout.Of(servers?.Metadata),
            StoredAgentRollout = StoredRollout.Of(agents?.Metadata),
            SavedServerTemplate = SavedTemplate.Of(saved, pods),
            ServerPods = [.. pods.Where(pod => OrdinalOf(pod, layout) is not null).OrderBy(pod => OrdinalOf(pod, layout))],
            Claims = [.. claims.Items.Where(claim => Ownership.OrdinalOf(claim, layout) is not null)],
        };

        async Task<IReadOnlyList<V1Pod>> ServerPodsAsync(ReadCache reader) =>
            (await reader.ListAsync(KubeResources.Pods, inNamespace, new Selection(layout.Selector("server")), cancellation)).Items;
    }

    private async Task<IReadOnlyList<V1Pod>> AgentPodsAsync(ClusterState state, V1Secret? certificate, CancellationToken cancellationToken)
    {
        if (!ReadsAgentPods || state.Agents is not { } agents)
        {
            return [];
        }

        return AgentWatches is { } watches
            ? await watches.ReadAsync(state.Layout, agents, certificate, cancellationToken)
            : await AgentPodProjection.ListAsync(api, state.Layout, cancellationToken);
    }

    /// <summary>A server that advertises the address of its Service does not start without the file that has it.</summary>
    private async Task<string?> NextServerLacksAsync(ClusterState state, CancellationToken cancellationToken)
    {
        ClusterLayout layout = state.Layout;
        if (state.Servers?.Spec is not { Replicas: { } next } || next >= state.Cluster.Spec.Servers.Replicas
            || WanObjects.RevisionOf(state.ServerTemplate!.Metadata) is null)
        {
            return null;
        }

        V1ConfigMap? files = await api.GetAsync(KubeResources.ConfigMaps, layout.Namespace, layout.WanConfigName, cancellationToken);
        return WanObjects.Read(files).Files.ContainsKey(layout.ServerName(next))
            ? null
            : $"the address of the load balancer {layout.WanServiceName(next)}";
    }

    private async Task<ClusterState> ReadConsulAsync(ClusterState state, string? authorities, CancellationToken cancellation)
    {
        V1Pod[] running = [.. state.RunningServerPods];
        (string Name, string Address)[] addresses = [.. running.Select(pod => (pod.Metadata.Name, pod.Status.PodIP))];
        bool isDenied = false;
        foreach (string token in await TokensAsync(state.Layout, cancellation))
        {
            foreach (V1Pod pod in running)
            {
                consul.Use(pod.Status.PodIP, AccessTo(pod, state.Cluster, token, authorities, isServer: true));
            }

            (ConsensusView? view, isDenied) = await consul.ConsensusAsync(addresses, cancellation);
            state = state with { Consul = view, Token = token };
            if (!isDenied)
            {
                break;
            }
        }

        // Servers that reject the token have a leader, so an election after that gets its full time. So does one after a stop.
        TimeSpan denied = LackingFor(state.Cluster.Metadata.Uid, "token", isLacking: isDenied);
        bool isSilent = state.Consul is null && !isDenied && state.Observed.Replicas != 0;
        TimeSpan silent = LackingFor(state.Cluster.Metadata.Uid, "leader", isLacking: isSilent);
        TimeSpan leaderless = isDenied ? denied : silent;
        return state with
        {
            Observed = state.Observed with
            {
                IsBootstrapped = state.Observed.IsBootstrapped || state.Consul is not null || isDenied,
                IsDenied = isDenied,
                Consensus = state.Consul?.Consensus,
                LeaderlessFor = leaderless,
                Logs = leaderless >= ServerPlan.LeaderlessLimit ? await consul.LogsAsync(addresses, cancellation) : [],
            },
        };
    }

    /// <summary>The management token of the spec, then the last one that worked.</summary>
    private async Task<IEnumerable<string>> TokensAsync(ClusterLayout layout, CancellationToken cancellation)
    {
        AclSpec acl = layout.Cluster.Spec.Acl;
        if (!acl.Enabled && layout.Access == AccessStage.Off)
        {
            return [""];
        }

        V1Secret? own = await api.GetSecretAsync(layout, layout.AclSecretName, cancellation);
        string? bootstrap = own.Entry(ClusterTokens.Bootstrap);
        string? wanted = string.IsNullOrEmpty(acl.SecretName)
            ? bootstrap
            : (await api.GetSecretAsync(layout, acl.SecretName, cancellation)).Entry(acl.SecretKey);
        return new[] { wanted, own.Entry(ClusterTokens.LastManagement) ?? bootstrap }
            .OfType<string>().Select(token => token.Trim()).Distinct(StringComparer.Ordinal).DefaultIfEmpty("");
    }

    private static bool HasAcls(V1Pod pod) => pod.Metadata.Annotation(ClusterTokens.ModeAnnotation) is not null;

    private static Observed ObservedOf(ClusterState state)
    {
        ConsulClusterStatus? status = state.Cluster.Status;
        V1PersistentVolumeClaim? template = state.Servers?.Spec.VolumeClaimTemplates.Single(claim => claim.Metadata.Name == "data");
        return new Observed
        {
            IsBootstrapped = status?.Bootstrapped == true
                || state.Servers?.Metadata.Annotation(ServerObjects.BootstrappedAnnotation) == "true",
            Replicas = state.Servers?.Spec.Replicas,
            IsTerminating = state.Servers?.Metadata.DeletionTimestamp is not null,
            HasLostSecret = status?.Conditions?.Any(static condition => condition.Reason == Secrets.LostReason) == true,
            IsRecovering = Recovery.Of(state.ServerTemplate?.Metadata) is not null,
            Rollout = state.StoredServerRollout is { } stored ? stored.Progress with { Revision = RevisionOf(state) } : null,
            Now = state.Now,
            KnownReplicas = status?.Members?.Max(member => Ownership.OrdinalOf(member.Name, state.Layout.ServersName) + 1) ?? 0,
            VolumeTemplateSize = template is null ? 0 : SizeOf(template),
            VolumeTemplateClass = template?.Spec.StorageClassName,
            HasOutdatedVolumeLabels = template is not null && new InheritedLabels(state.Cluster).PatchFor(template.Metadata) is not null,
            Pods = [.. state.ServerPods.Select(pod => PodOf(pod, state))],
            Volumes = [.. state.Claims.Select(claim => VolumeOf(claim, state)).OrderBy(volume => volume.Number)],
        };
    }

    private static ServerPod PodOf(V1Pod pod, ClusterState state) => new()
    {
        Number = OrdinalOf(pod, state.Layout)!.Value,
        Name = pod.Metadata.Name,
        Uid = pod.Metadata.Uid,
        IsReady = IsReady(pod),
        NotReadyFor = pod.Metadata.DeletionTimestamp is null ? PodTrouble.NotReadyFor(pod, state.Now) : TimeSpan.Zero,
        ReadyFor = PodTrouble.ReadyFor(pod, state.Now),
        Age = state.Now - pod.Metadata.CreationTimestamp ?? TimeSpan.Zero,
        Revision = pod.Metadata.Label("controller-revision-hash") ?? "",
        Placement = PlacementOf(pod.Spec),
        HasCrashed = PodTrouble.CrashedContainerOf(pod) is not null,
        CannotStart = PodTrouble.Of(pod, state.Now) is AgentTrouble.Fails or AgentTrouble.NoRoom,
        IsOutdated = IsOutdated(pod, state),
        HasRecovery = Recovery.Of(pod.Metadata) == Recovery.Of(state.ServerTemplate?.Metadata),
        IsDeleting = pod.Metadata.DeletionTimestamp is not null,
        IsPending = pod.Status?.ContainerStatuses?.Any(it => it is { Name: PodParts.AgentContainer, State.Running: not null }) != true,
        IsUnscheduled = string.IsNullOrEmpty(pod.Spec.NodeName),
        IsLost = PodTrouble.IsLost(pod, state.Now),
    };

    private static string PlacementOf(V1PodSpec pod) => KubeJson.Serialize(new V1PodSpec
    {
        NodeSelector = pod.NodeSelector,
        Affinity = pod.Affinity,
        Tolerations = pod.Tolerations,
        TopologySpreadConstraints = pod.TopologySpreadConstraints,
        SchedulerName = pod.SchedulerName,
        Containers = [.. pod.Containers.Select(static container => new V1Container { Resources = container.Resources })],
    });

    /// <summary>The revision of the wanted template. The StatefulSet's controller names it once it has seen that template.</summary>
    /// <returns>Null: it is not known yet.</returns>
    private static string? RevisionOf(ClusterState state)
    {
        Rollout? rollout = state.StoredServerRollout?.Progress;
        bool isNamed = rollout is not { Reach: Reach.None } && state.Servers?.Status?.ObservedGeneration == state.Servers?.Generation();
        return isNamed ? state.Servers?.Status?.UpdateRevision : rollout?.Revision;
    }

    /// <summary>Without the revision, a rollout has reached no pod yet. Outside a rollout, nobody can tell which pods have it.</summary>
    private static bool IsOutdated(V1Pod pod, ClusterState state)
    {
        if (RevisionOf(state) is not { } revision)
        {
            return state.StoredServerRollout is not null;
        }

        return pod.Metadata.Label("controller-revision-hash") is { } own && own != revision
            && !Recovery.IsOnlyDifference(pod, state.Servers!);
    }

    private static Volume VolumeOf(V1PersistentVolumeClaim claim, ClusterState state) => new()
    {
        Number = Ownership.OrdinalOf(claim, state.Layout)!.Value,
        Claim = claim.Metadata.Name,
        Uid = claim.Metadata.Uid,
        Size = SizeOf(claim),
        Class = claim.Spec.StorageClassName,
        IsUnbound = claim.Spec is { VolumeName: null or "", DataSource: null, DataSourceRef: null, Selector: null },
        IsForeign = !Ownership.IsOwnedClaim(claim, state.Layout),
        IsDeleting = claim.Metadata.DeletionTimestamp is not null,
        IsKept = claim.Metadata.CreationTimestamp < (state.Servers?.Metadata ?? state.Cluster.Metadata).CreationTimestamp,
    };

    private static long SizeOf(V1PersistentVolumeClaim claim) =>
        claim.Spec.Resources?.Requests?.TryGetValue("storage", out ResourceQuantity? size) == true ? size!.ToInt64() : 0;

    private static int? OrdinalOf(V1Pod pod, ClusterLayout layout) => Ownership.OrdinalOf(pod.Metadata.Name, layout.ServersName);

    private TimeSpan LackingFor(string uid, string lack, bool isLacking)
    {
        if (!isLacking)
        {
            _lackingSince.TryRemove((uid, lack), out _);
            return TimeSpan.Zero;
        }

        return time.GetElapsedTime(_lackingSince.GetOrAdd((uid, lack), _ => time.GetTimestamp()));
    }
}
