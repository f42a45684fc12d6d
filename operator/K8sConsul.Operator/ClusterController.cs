using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;

namespace K8sConsul.Operator;

/// <summary>Reconciles a ConsulCluster: observes it, makes one plan, lets the sub-reconcilers carry it out, and reports.</summary>
/// <remarks>A sub-reconciler that fails stops no other one. It can only block changes to the workloads that depend on it.</remarks>
public sealed partial class ClusterController : IController<ConsulCluster>, IFinalizer<ConsulCluster>
{
    // Consul's health cannot be watched, so it is polled.
    private static readonly TimeSpan BusyInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(10);

    private static readonly Problem MeshDeleted = new(
        "MeshDeleted",
        "the cluster is deleted with its mesh. Unless another mesh includes their namespace, new pods start without a proxy and no "
        + "intention protects them. Remove the mesh's workloads, or create the cluster again and then restart them");

    private readonly KubeApi _api;
    private readonly IConsulGateway _consul;
    private readonly EventRecorder _events;
    private readonly NoteWriter _notes;
    private readonly string _ownImage;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ClusterReader _reader;
    private readonly ClusterFinalizer _finalizer;
    private readonly MeshReconciler _mesh;
    private readonly ISubReconciler[] _reconcilers;
    private readonly ISubReconciler[] _whilePaused;
    private readonly ISubReconciler[] _whileHibernated;
    private readonly ExpiringCache _warnings;

    /// <summary>By UID, the resource version of each cluster whose last reconcile had nothing to do.</summary>
    private readonly ExpiringCache _atRest;

    /// <param name="ownImage">What servers and agents run when the spec names no image.</param>
    public ClusterController(
        KubeApi api,
        IConsulGateway consul,
        EventRecorder events,
        NoteWriter notes,
        string ownImage,
        TimeProvider time,
        ILogger<ClusterController> logger)
    {
        (_api, _events, _notes, _ownImage, _time, _logger) = (api, events, notes, ownImage, time, logger);
        _consul = consul;
        _atRest = new ExpiringCache(TimeSpan.FromMinutes(1), time);
        var objects = new ObjectApplier(api, layout => IsAtRest(layout.Cluster), time);
        var fitter = new PodFitter(api, events);
        var successors = new SuccessorCheck(api, time);
        var trial = new TemplateTrial(api, objects, successors);
        var workloads = new WorkloadWriter(api, objects, fitter, trial, successors);
        var pods = new PodStopper(api, successors);
        var forwarder = new DnsForwarder(api, time);
        _reader = new ClusterReader(api, consul, time);
        _finalizer = new ClusterFinalizer(api, forwarder);
        _mesh = new MeshReconciler(api, consul, objects, time);
        _warnings = new ExpiringCache(TimeSpan.FromMinutes(1), time);
        var hibernation = new HibernationReconciler(api, trial, pods);
        var requests = new RequestReconciler(api);
        var budget = new DisruptionBudgetReconciler(api, objects);
        _whilePaused = [budget];
        _whileHibernated = [hibernation, requests];
        _reconcilers =
        [
            // What the pod templates depend on.
            new SpecValidator(),
            new MigrationReconciler(),
            new MeshStageReconciler(api, time),
            new ObjectsReconciler("ServiceAccounts", objects, ClusterObjects.ServiceAccounts, Workloads.All),
            new ObjectsReconciler("RegistratorRbac", objects, ClusterObjects.RegistratorRbac),
            new WanServiceReconciler(api, objects),
            new CredentialReconciler(api, consul, new CredentialWriter(api, consul, objects, pods, time), time),
            new MachinesReconciler(api, objects),
            new LabelReconciler(api, time),

            // The workloads.
            hibernation,
            new StatefulSetReconciler(api, workloads),
            new RolloutReconciler(workloads, Workloads.Servers),
            new AgentReconciler(objects, workloads, trial, pods),
            new RolloutReconciler(workloads, Workloads.Agents),
            requests,
            budget,
            new ServerReconciler(api, consul, pods),
            new VolumeReconciler(api, objects),
            new MissingPodReconciler(successors),

            // Nothing above depends on these.
            new ObjectsReconciler("Services", objects, ClusterObjects.Services),
            _mesh,
            new GatewayReconciler(api, consul, objects, fitter),
            new MeshCaReconciler(consul, time),
            new OutdatedSidecarReconciler(api, time),
            new ReadinessGateReconciler(api, time),
            new DnsReconciler(forwarder),
            new FederationReconciler(consul, time),
            new DeletedNodeReconciler(consul, time),
            new LeavingNodeReconciler(api, time),
            new SpreadReconciler(api),
        ];
    }

    public Platform Platform { get; init; } = Platform.Default;

    public Func<MeshClaims> Claims { get; init; } = () => MeshClaims.None;

    /// <summary>All clusters of this installation.</summary>
    public Func<IEnumerable<ConsulCluster>> Clusters { get; init; } = () => [];

    /// <summary>Null: no outcomes are reported or read.</summary>
    internal OutcomeExchange? Outcomes { get; init; }

    /// <summary>Null: each reconcile lists the agents' pods.</summary>
    internal AgentWatches? AgentWatches
    {
        get => _reader.AgentWatches;
        init => _reader.AgentWatches = value;
    }

    public string Identifier => OperatorIdentity.Finalizer;

    public async Task<TimeSpan?> ReconcileAsync(ConsulCluster entity, CancellationToken cancellation)
    {
        // The informer's copy may lack the last status, and may still have a consent annotation that was used.
        var key = ObjectKey.Of(entity);
        ConsulCluster? cluster = await _api.Cache.GetAsync(ConsulCluster.Resource, key.Namespace, key.Name, cancellation);
        if (cluster is not { Metadata.DeletionTimestamp: null } || cluster.Metadata.Uid != entity.Metadata.Uid)
        {
            return null;
        }

        ReconcileContext context = await ObserveAsync(cluster, cancellation);
        context.Reports.Overlap = MeshOverlap.Of(cluster, Clusters(), Claims());
        foreach (ISubReconciler reconciler in ReconcilersOf(context))
        {
            await RunAsync(reconciler, context, cancellation);
        }

        if (context.NeedsListedAgents)
        {
            await ForgetAsync(key);
        }

        context.Reports.FailingController = Outcomes is null ? null : await Outcomes.RunAsync(context, cancellation);
        ConsulClusterStatus status = StatusWriter.Of(context);
        await RecordEventsAsync(context, status, cancellation);
        await WriteStatusAsync(cluster, status, cancellation);
        _notes.Write(context.State, context.Plan.ReportedStep, status, cancellation);

        if (context.IsBusy || context.Failures.Count > 0)
        {
            _atRest.Remove(cluster.Metadata.Uid);
        }
        else
        {
            _atRest.Set(cluster.Metadata.Uid, cluster.Metadata.ResourceVersion);
        }

        TimeSpan interval = context.IsBusy ? BusyInterval : IdleInterval;
        return context.Failures is [var failure, ..] ? throw new ReportedFailureException(failure.Message, interval) : interval;
    }

    public Task ForgetAsync(ObjectKey key) => AgentWatches?.ForgetAsync(key) ?? Task.CompletedTask;

    public async Task<TimeSpan?> FinalizeAsync(ConsulCluster entity, CancellationToken cancellation)
    {
        if (MeshReport.Concerns(entity))
        {
            await WarnAsync(entity, MeshDeleted, cancellation);
        }

        var layout = new ClusterLayout(entity, entity.Metadata.Name) { Platform = Platform };
        await _mesh.FinalizeAsync(layout, cancellation);
        await _finalizer.FinalizeAsync(layout, cancellation);
        return null;
    }

    private async Task<ReconcileContext> ObserveAsync(ConsulCluster cluster, CancellationToken cancellation)
    {
        try
        {
            SpecValidator.ValidateName(cluster);
            List<Problem> refusals = SpecValidator.RestoreImmutableFields(cluster);
            ClusterState state = await ReadAsync(cluster, cancellation);
            if (state.Consul is { Address: var address })
            {
                state = state with { Capacities = await _consul.CapacitiesAsync(address, cancellation) };
            }

            if (cluster.Spec.Migration is not null || MigrationReconciler.IsConfigured(state))
            {
                IEnumerable<string> servers = state.RunningServerPods.Select(static pod => pod.Status.PodIP);
                state = state with { Observed = state.Observed with { Migration = await _consul.MigrationAsync(servers, cancellation) } };
                MigrationReconciler.ProtectSource(state);
            }

            return new ReconcileContext(state, ClusterLayout.ImageOf(cluster, _ownImage)) { Refusals = refusals };
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            var problem = Problem.Of("Observation", failure);
            await WarnAsync(cluster, problem, cancellation);
            await WriteStatusAsync(cluster, StatusWriter.Unobserved(cluster, problem, _time.GetUtcNow().UtcDateTime), cancellation);
            throw new ReportedFailureException(problem.Message, IdleInterval);
        }
    }

    private ISubReconciler[] ReconcilersOf(ReconcileContext context) => context switch
    {
        { Cluster.Spec.Paused: true } => _whilePaused,
        { Step: Hibernate } => _whileHibernated,
        _ => _reconcilers,
    };

    private bool IsAtRest(ConsulCluster cluster) => _atRest.Has(cluster.Metadata.Uid, cluster.Metadata.ResourceVersion);

    /// <summary>The cache can only confirm that there is still nothing to do. Every step is decided on what the API server says.</summary>
    /// <remarks>The exception is the agents' pods: see <see cref="Execution.AgentWatches"/>.</remarks>
    private async Task<ClusterState> ReadAsync(ConsulCluster cluster, CancellationToken cancellationToken)
    {
        if (IsAtRest(cluster))
        {
            ClusterState cached = await _reader.ReadAsync(cluster, Platform, isCached: true, cancellationToken);
            if (!new ReconcileContext(cached, _ownImage).IsBusy)
            {
                return cached;
            }

            _atRest.Remove(cluster.Metadata.Uid);
        }

        return await _reader.ReadAsync(cluster, Platform, isCached: false, cancellationToken);
    }

    private static async Task RunAsync(ISubReconciler reconciler, ReconcileContext context, CancellationToken cancellation)
    {
        try
        {
            await reconciler.ReconcileAsync(context, cancellation);
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            context.Fail(reconciler.Name, failure, reconciler.BlockedByFailure(context));
        }
    }

    private async Task RecordEventsAsync(ReconcileContext context, ConsulClusterStatus status, CancellationToken cancellation)
    {
        foreach ((string reason, string message) in context.Events)
        {
            LogStep(ObjectKey.Of(context.Cluster), reason, message);
            await _events.RecordAsync(context.Cluster, reason, message, isWarning: false, cancellation);
        }

        List<Problem> problems = [.. context.Failures, .. context.Refusals, .. context.Warnings];
        if (ServerHealth.DeletedClaims(context) is { } deleted)
        {
            problems.Add(deleted);
        }
        else if (context.Failures.Count == 0 && status.Conditions?.FirstOrDefault(IsDegraded) is { } degraded)
        {
            problems.Add(new Problem(degraded.Reason, degraded.Message));
        }
        else if (CapacityHealth.Low(context.State.Capacities) is { } low)
        {
            problems.Add(low);
        }

        if (context.Reports.Overlap is { } overlap)
        {
            problems.Add(overlap);
        }

        foreach (Problem problem in problems)
        {
            await WarnAsync(context.Cluster, problem, cancellation);
        }

        static bool IsDegraded(V1Condition condition) => condition is { Type: "Degraded", Status: "True" };
    }

    private async Task WarnAsync(ConsulCluster cluster, Problem problem, CancellationToken cancellation)
    {
        string key = $"{cluster.Metadata.Uid} {problem.Message}";
        if (!_warnings.Has(key, problem.Reason))
        {
            LogProblem(problem.Cause, ObjectKey.Of(cluster), problem.Reason, problem.Message);
            await _events.RecordAsync(cluster, problem.Reason, problem.Message, isWarning: true, cancellation);
            _warnings.Set(key, problem.Reason);
        }
    }

    private async Task WriteStatusAsync(ConsulCluster cluster, ConsulClusterStatus status, CancellationToken cancellation)
    {
        if (cluster.Status is not null && KubeJson.Serialize(cluster.Status) == KubeJson.Serialize(status))
        {
            return;
        }

        var next = new ConsulCluster
        {
            Metadata = new V1ObjectMeta { Name = cluster.Metadata.Name, NamespaceProperty = cluster.Metadata.NamespaceProperty },
            Spec = cluster.Spec,
            Status = status,
        };
        await _api.ApplyAsync(ConsulCluster.Resource, next, cancellation, subresource: "status");
    }

    [LoggerMessage(100, LogLevel.Information, "{Cluster}: {Step}: {Reason}")]
    private partial void LogStep(ObjectKey cluster, string step, string reason);

    [LoggerMessage(102, LogLevel.Warning, "{Cluster}: {Reason}: {Message}")]
    private partial void LogProblem(Exception? cause, ObjectKey cluster, string reason, string message);
}
