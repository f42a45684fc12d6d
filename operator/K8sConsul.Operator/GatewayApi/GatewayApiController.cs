using System.Net;
using System.Threading.Channels;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Queueing;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Loops;
using K8sConsul.Mesh.Reviews;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.GatewayApi.Core;
using K8sConsul.Operator.Objects;
using K8sConsul.Timing;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>Runs the Gateways of the Gateway API. After each change it makes a new plan, and workers write what differs from it.</summary>
/// <remarks>
/// Each kind of work has its own queue, so that new endpoints wait neither for the statuses of routes nor for other Gateways' Secrets.
/// </remarks>
/// <param name="clusters">Those of this installation. Null until they are listed.</param>
public sealed partial class GatewayApiController(
    KubeApi api,
    GatewayApiSettings settings,
    string image,
    Func<IEnumerable<ConsulCluster>?> clusters,
    TimeProvider time,
    ILoggerFactory loggers)
{
    private const int Workers = 4;

    /// <summary>Between plans without a change, and between reads of the certificates.</summary>
    private static readonly TimeSpan ResyncInterval = TimeSpan.FromSeconds(10);

    /// <summary>Changes within this time after a plan share the next one.</summary>
    private static readonly TimeSpan PlanInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Kubernetes keeps an Event for an hour.</summary>
    private static readonly TimeSpan _eventInterval = TimeSpan.FromMinutes(30);

    private readonly ILogger _logger = loggers.CreateLogger<GatewayApiController>();
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(capacity: 1);
    private readonly GatewayApiPlanner _planner = new();
    private readonly CertificateSecrets _secrets = new(api, time, loggers.CreateLogger<GatewayApiController>());
    private readonly AuthorityConfigMaps _authorities = new(api, loggers.CreateLogger<GatewayApiController>());
    private readonly GatewayWriter _writer = new(api, image, time, loggers.CreateLogger<GatewayApiController>());
    private readonly StatusPatcher _statuses = new(api, time);
    private readonly RouteReviews _reviews = new();
    private readonly EventRecorder _events = new(api, OperatorIdentity.Name, time, loggers.CreateLogger<GatewayApiController>());

    /// <summary>By UID: the objects that have had their Event.</summary>
    private readonly ExpiringCache _warned = new(_eventInterval, time);

    /// <summary>Set before the first key is queued. Workers always use the latest one.</summary>
    private volatile GatewayApiPlan _plan = null!;

    /// <summary>By kind and key: writes the status of a route, ListenerSet or policy that differs from <see cref="_plan"/>.</summary>
    private volatile Dictionary<(string Kind, ObjectKey Key), Func<CancellationToken, Task>> _statusWrites = [];

    /// <summary>When all Gateways were last planned. Null: never.</summary>
    private long? _plannedAllAt;

    public Platform Platform { get; init; } = Platform.Default;

    public Func<MeshClaims> Claims { get; init; } = () => MeshClaims.None;

    /// <summary>Runs while this replica holds the Lease.</summary>
    public async Task RunAsync(LoopOwner loops, CancellationToken cancellationToken)
    {
        using var classes = new WorkQueue<ObjectKey>(time);
        using var gateways = new WorkQueue<ObjectKey>(time);
        using var statuses = new WorkQueue<(string Kind, ObjectKey Key)>(time);
        using var newSecrets = new WorkQueue<SecretUse>(time);
        using var knownSecrets = new WorkQueue<SecretUse>(time);
        using var newAuthorities = new WorkQueue<ObjectKey>(time);
        using var knownAuthorities = new WorkQueue<ObjectKey>(time);
        using var uncheckedRoutes = new WorkQueue<string>(time);
        using var reviews = new WorkQueue<ObjectKey>(time);
        using var warnings = new WorkQueue<ObjectWarning>(time);
        var backlog = new RouteBacklog(route => _planner.Translate(route));
        var cache = new GatewayApiCache(api, Wake, time, loggers);
        Task caching = loops.RunAsync(cache.Watches, cancellationToken);
        try
        {
            await cache.Synced.WaitAsync(cancellationToken);
            Loop[] parts =
            [
                new("resync of the Gateway API", token => ResyncAsync(knownSecrets, knownAuthorities, warnings, token)),
                new("plan of the Gateway API", token => PlanAsync(cache, backlog, QueueAll, token)),
                .. WorkersOf("new routes", uncheckedRoutes, (uid, token) => CheckRouteAsync(backlog, uid, token)),
                .. WorkersOf("new Secrets", newSecrets, ReadNewSecretAsync),
                .. WorkersOf("known Secrets", knownSecrets, ReadSecretAsync),
                .. WorkersOf("new CA bundles", newAuthorities, ReadNewAuthorityAsync),
                .. WorkersOf("known CA bundles", knownAuthorities, ReadAuthorityAsync),
                .. WorkersOf("GatewayClasses", classes, (key, token) => ReconcileClassAsync(key, cache.ClassResource, token)),
                .. WorkersOf("Gateways", gateways, ReconcileGatewayAsync),
                .. WorkersOf("reviews of routes", reviews, ReviewAsync),
                .. WorkersOf("warnings of the Gateway API", warnings, WarnAsync),
                .. WorkersOf("statuses of the Gateway API", statuses, WriteStatusAsync),
            ];
            await loops.RunAsync(parts, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Stopped as requested.
        }

        await caching;

        Task ReadNewSecretAsync(SecretUse use, CancellationToken token) =>
            _secrets.IsKnown(use) ? Task.CompletedTask : ReadSecretAsync(use, token);

        Task ReadNewAuthorityAsync(ObjectKey key, CancellationToken token) =>
            _authorities.IsKnown(key) ? Task.CompletedTask : ReadAuthorityAsync(key, token);

        void QueueAll(GatewayApiInput input)
        {
            GatewayApiPlanner.SecretsOf(input).Except(input.Secrets.Keys).ToList().ForEach(newSecrets.Add);
            _plan.ConfigMaps.Except(input.Authorities.Keys).ToList().ForEach(newAuthorities.Add);
            backlog.Waiting.ToList().ForEach(uncheckedRoutes.Add);
            input.Classes.Keys.Append(new ObjectKey("", settings.ClassName)).ToList().ForEach(classes.Add);
            input.Gateways.Keys.Where(key => !_plan.IsReused(key)).ToList().ForEach(gateways.Add);
            _plan.Gateways.Keys.Where(key => !_plan.IsReused(key)).ToList().ForEach(reviews.Add);
            _statusWrites.Keys.ToList().ForEach(statuses.Add);
        }
    }

    /// <summary>What <c>consul status</c> shows about the Gateways in a cluster's mesh. Any thread may call it.</summary>
    internal IEnumerable<(string Subject, string Text)> WarningsOf(ConsulCluster cluster) => _plan is { } plan
        ? ObjectWarnings.OfMesh(plan, ObjectKey.Of(cluster)).Select(one => ($"{one.Source.Kind} {ObjectKey.Of(one.Source)}", one.Text))
        : [];

    /// <summary>If the channel is full, a plan is due anyway.</summary>
    private void Wake() => _changes.Writer.TryWrite(true);

    private async Task ResyncAsync(
        WorkQueue<SecretUse> secrets,
        WorkQueue<ObjectKey> authorities,
        WorkQueue<ObjectWarning> warnings,
        CancellationToken cancellationToken)
    {
        while (true)
        {
            Wake();
            await Task.Delay(ResyncInterval, time, cancellationToken);
            _secrets.Known.ToList().ForEach(secrets.Add);
            _authorities.Known.ToList().ForEach(authorities.Add);

            // Not after each plan: objects that are applied together arrive in any order.
            if (_plan is { } plan)
            {
                ObjectWarnings.OfMissingTargets(plan.Input).Concat(ObjectWarnings.OfRouters(plan)).ToList().ForEach(warnings.Add);
            }
        }
    }

    private async Task ReviewAsync(ObjectKey key, CancellationToken cancellationToken)
    {
        if (_plan.Gateways.GetValueOrDefault(key) is { IsIncomplete: false } plan && await _reviews.ReviewAsync(plan, cancellationToken))
        {
            Wake();
        }
    }

    private async Task WarnAsync(ObjectWarning warning, CancellationToken cancellationToken)
    {
        if (!_warned.Has(warning.Source.Uid(), warning.Text))
        {
            _warned.Set(warning.Source.Uid(), warning.Text);
            await _events.RecordAsync(warning.Source, RuleWarning.Condition, warning.Text, isWarning: true, cancellationToken);
        }
    }

    private async Task ReadSecretAsync(SecretUse use, CancellationToken cancellationToken)
    {
        if (await _secrets.ReadAsync(use, cancellationToken))
        {
            Wake();
        }
    }

    private async Task ReadAuthorityAsync(ObjectKey configMap, CancellationToken cancellationToken)
    {
        if (await _authorities.ReadAsync(configMap, cancellationToken))
        {
            Wake();
        }
    }

    /// <summary>It takes a thread of its own, because it could keep one of the pool for seconds. Stopping does not wait for it.</summary>
    private async Task CheckRouteAsync(RouteBacklog backlog, string uid, CancellationToken cancellationToken)
    {
        try
        {
            await LongWork.RunAsync(() => backlog.Check(uid), cancellationToken).WaitAsync(cancellationToken);
        }
        finally
        {
            Wake();
        }
    }

    private async Task PlanAsync(
        GatewayApiCache cache, RouteBacklog backlog, Action<GatewayApiInput> planned, CancellationToken cancellationToken)
    {
        while (true)
        {
            await _changes.Reader.ReadAsync(cancellationToken);
            try
            {
                // A plan without the clusters would take every gateway out of its mesh.
                if (clusters() is { } own)
                {
                    GatewayApiInput input = cache.Snapshot(settings) with { Clusters = [.. own], Claims = Claims(), Platform = Platform };
                    input = input with
                    {
                        Routes = backlog.Select(input.Routes),
                        Secrets = _secrets.Keep(GatewayApiPlanner.SecretsOf(input)),
                        Authorities = _authorities.Snapshot(),
                    };
                    Publish(Plan(input) with { Reviews = _reviews.Keep(input.Gateways.Keys) });
                    cache.Focus(_plan);
                    _authorities.Keep(_plan.ConfigMaps);
                    planned(input);
                }
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                LogNoPlan(failure);
            }

            await Task.Delay(PlanInterval, time, cancellationToken);
        }
    }

    private GatewayApiPlan Plan(GatewayApiInput input)
    {
        // Half of the interval, so that no resync passes without a complete plan since the one before.
        if (_plannedAllAt is { } last && time.GetElapsedTime(last) < ResyncInterval / 2)
        {
            return _planner.Plan(input, _plan);
        }

        _plannedAllAt = time.GetTimestamp();
        return _planner.Plan(input);
    }

    private void Publish(GatewayApiPlan plan)
    {
        Dictionary<(string Kind, ObjectKey Key), Func<CancellationToken, Task>> writes = [];
        DateTime now = _statuses.Now;
        foreach (KubeRoute route in plan.Input.Routes)
        {
            var present = new KubeRouteStatus(route.Status?.Parents ?? []);
            Compare(route, route.Kind.ToLowerInvariant() + "s", present, () => GatewayApiStatus.OfRoute(route, plan, now));
        }

        foreach (BackendTlsPolicy policy in plan.Input.TlsPolicies)
        {
            var present = new PolicyStatus(policy.Status?.Ancestors ?? []);
            Compare(policy, "backendtlspolicies", present, () => GatewayApiStatus.OfPolicy(policy, plan, now));
        }

        foreach (ListenerSet set in plan.Input.ListenerSets.Values)
        {
            if (set.Gateway() is { } key && plan.Gateways.GetValueOrDefault(key) is { IsIncomplete: false } parent)
            {
                Compare(set, "listenersets", set.Status, () => GatewayApiStatus.OfListenerSet(set, parent, now));
            }
        }

        _plan = plan;
        _statusWrites = writes;

        void Compare<T, TStatus>(T entity, string plural, TStatus? present, Func<TStatus> statusOf)
            where T : GatewayApiObject
            where TStatus : class
        {
            var key = ObjectKey.Of(entity);
            try
            {
                TStatus wanted = statusOf();
                if (StatusPatcher.Differs(present, wanted))
                {
                    writes[(entity.Kind, key)] = token => _statuses.PatchAsync(entity, plural, present, wanted, token);
                }
            }
            catch (Exception failure) when (failure is not OutOfMemoryException)
            {
                // Only this object keeps its old status. The plan must still reach the gateways.
                LogFailure((entity.Kind, key), failure.Message);
            }
        }
    }

    private IEnumerable<Loop> WorkersOf<TKey>(string subject, WorkQueue<TKey> queue, Func<TKey, CancellationToken, Task> reconcile)
        where TKey : notnull => WorkerLoops.Of(subject, Workers, async cancellationToken =>
        {
            while (true)
            {
                TKey key = await queue.TakeAsync(cancellationToken);
                try
                {
                    await reconcile(key, cancellationToken);
                    queue.Succeeded(key, again: null);
                }
                catch (Exception failure)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    queue.Failed(key);
                    LogFailure(key, failure.Message);
                }
            }
        });

    /// <summary>The operator creates the class, and not the chart, because the CRDs may be installed after the chart.</summary>
    private async Task ReconcileClassAsync(ObjectKey key, KubeResource<GatewayClass>? resource, CancellationToken cancellationToken)
    {
        GatewayApiInput input = _plan.Input;
        if (input.Classes.TryGetValue(key, out GatewayClass? found))
        {
            if (input.IsOwn(found))
            {
                GatewayClassStatus status = GatewayApiStatus.OfClass(found, input, _statuses.Now);
                await _statuses.PatchAsync(found, "gatewayclasses", found.Status, status, cancellationToken);
            }
        }
        else if (resource is not null && key.Name.Length > 0 && key.Name == settings.ClassName)
        {
            var metadata = new V1ObjectMeta { Name = key.Name, Labels = Platform.Labels };
            var created = new GatewayClass { Metadata = metadata, Spec = new(settings.ControllerName, null) };
            if (settings.Owner is { } name && await api.GetAsync(KubeResources.ClusterRoles, null, name, cancellationToken) is { } role)
            {
                created.Metadata.OwnerReferences =
                    [new() { ApiVersion = role.ApiVersion, Kind = role.Kind, Name = name, Uid = role.Uid() }];
            }

            await api.ApplyAsync(resource, created, cancellationToken, force: false);
        }
    }

    private async Task ReconcileGatewayAsync(ObjectKey key, CancellationToken cancellationToken)
    {
        GatewayApiPlan all = _plan;
        if (all.Failures.TryGetValue(key, out Exception? failure))
        {
            LogNoGatewayPlan(key, failure);
        }
        else if (all.Gateways.TryGetValue(key, out GatewayPlan? plan) && !plan.IsIncomplete)
        {
            try
            {
                await _writer.ApplyAsync(plan, cancellationToken);
            }
            catch (Exception refused) when (IsRefusal(refused))
            {
                await ReportAsync(plan, refused.Message, cancellationToken);
                throw;
            }

            await ReportAsync(plan, writeError: null, cancellationToken);
        }
        else if (all.Input.Gateways.TryGetValue(key, out KubeGateway? gateway) && all.Input.HasLeft(gateway))
        {
            await _writer.DeleteAsync(gateway, cancellationToken);
        }
    }

    /// <summary>Conflicts and outages pass by themselves, so the Gateway's status does not report them.</summary>
    private static bool IsRefusal(Exception failure) =>
        failure is ReconcileException or KubeApiException { Code: < HttpStatusCode.TooManyRequests, IsConflict: false };

    private Task ReportAsync(GatewayPlan plan, string? writeError, CancellationToken cancellationToken) => _statuses.PatchAsync(
        plan.Gateway, "gateways", plan.Gateway.Status, GatewayApiStatus.OfGateway(plan, writeError, _statuses.Now), cancellationToken);

    private Task WriteStatusAsync((string Kind, ObjectKey Key) key, CancellationToken cancellationToken) =>
        _statusWrites.GetValueOrDefault(key)?.Invoke(cancellationToken) ?? Task.CompletedTask;

    [LoggerMessage(192, LogLevel.Warning, "Gateway API: {Key} is not reconciled: {Reason}")]
    private partial void LogFailure(object key, string reason);

    [LoggerMessage(193, LogLevel.Error, "Gateway API: the objects cannot be evaluated, so all gateways keep their configuration")]
    private partial void LogNoPlan(Exception failure);

    [LoggerMessage(194, LogLevel.Error, "Gateway API: the Gateway {Key} cannot be evaluated, so it keeps its configuration")]
    private partial void LogNoGatewayPlan(ObjectKey key, Exception failure);
}
