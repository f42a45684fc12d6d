using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Election;
using K8sConsul.Controllers.Hosting;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Listening;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Operator.GatewayApi;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.SelfService;
using K8sConsul.Operator.Snapshots;
using K8sConsul.Registrator.Hosting;
using K8sConsul.Registrator.Pods;
using K8sConsul.Tracing;

namespace K8sConsul.Operator;

/// <param name="Listen">Where metrics and probes are served.</param>
/// <param name="Image">For clusters whose spec names none.</param>
/// <param name="Namespace">Null: of all namespaces.</param>
/// <param name="WatchNamespaces">The only namespaces in which the operator has permissions. Null: they are cluster-wide.</param>
public sealed record OperatorOptions(
    string Listen, string Image, string? Namespace, string? Kubeconfig, IReadOnlyList<string>? WatchNamespaces = null)
{
    public WebhookEndpoint? Webhook { get; init; }

    /// <summary>Null: the operator leaves the objects of the Gateway API alone.</summary>
    public GatewayApiSettings? GatewayApi { get; init; }
}

/// <summary>The operator's process: one of its copies works, all answer probes.</summary>
public static class OperatorRun
{
    public static async Task<int> RunAsync(OperatorOptions options, TimeProvider time, CancellationToken stop)
    {
        using var log = new OperatorLog(Console.OpenStandardOutput(), time);
        FatalExit.Register(log.Hub);
        using IDisposable? traces = TraceExport.Start(OperatorIdentity.Name, Environment.MachineName, ReconcileTrace.SourceName);
        using KubeApi api = KubeApi.Connect(OperatorIdentity.Name, options.Kubeconfig, time, caches: true);
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(log);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
        builder.WebHost.UseUrls(options.Listen);
        builder.Services.AddKestrelTransport(time);
        await using WebApplication web = builder.Build();
        ILoggerFactory loggers = web.Services.GetRequiredService<ILoggerFactory>();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop, web.Lifetime.ApplicationStopping);
        IEnumerable<string?> namespaces = options.WatchNamespaces ?? (IEnumerable<string?>)[options.Namespace];
        Informer<V1Namespace>? allNamespaces = options.WatchNamespaces is null ? FollowNamespaces(api, time, loggers) : null;
        ScopeControllers[] scopes =
            [.. namespaces.Select(name => new ScopeControllers(api, name, time, loggers) { Namespaces = allNamespaces })];
        BackupMetrics.Register(Prometheus.Metrics.DefaultRegistry, () => scopes.SelectMany(scope => scope.Backups), time);
        ForwardingMetrics.Register(Prometheus.Metrics.DefaultRegistry, () => scopes.SelectMany(scope => scope.OwnClusters));
        var routes = new FixedRoutes();
        routes.AddMetrics();
        bool hasFailed = false;
        LoopOwner loops = LoopHealth.CreateOwner(loggers, time, () =>
        {
            hasFailed = true;
            web.Lifetime.StopApplication();
        });
        routes.AddGet("/livez", context => AnswerAsync(context, LoopHealth.Down(loops)));
        routes.AddGet("/readyz", context =>
        {
            // A loop that is down does not count: an unready replica leaves the webhook, and then no injected pod can be created.
            bool isListed = scopes.Any(scope => scope.Clusters.Synced.IsCompleted);
            return AnswerAsync(context, isListed ? null : "the clusters are not listed yet");
        });
        web.Run(routes.RespondAsync);
        Platform platform = Platform.Detect(options.WatchNamespaces) with { Webhook = options.Webhook };
        IEnumerable<ConsulCluster> AllOwnClusters() => scopes.SelectMany(scope => scope.OwnClusters);
        var admission = new PodAdmission(api, AllOwnClusters, platform, options.Image);
        await using WebApplication? webhook = options.Webhook is { } endpoint
            ? await new WebhookServer(api, admission, time).StartAsync(endpoint, log, ending.Token).ConfigureAwait(false)
            : null;
        await web.StartAsync(ending.Token).ConfigureAwait(false);

        IEnumerable<Loop> watches = scopes.SelectMany(scope => scope.Watches());
        Task caching = loops.RunAsync(allNamespaces is null ? watches : watches.Append(allNamespaces.Loop), ending.Token);
        string identity = $"{Environment.MachineName}-{Guid.NewGuid().ToString("N")[..8]}";
        var election = new LeaderElection(api, api.Namespace, OperatorIdentity.Name, identity, time, loggers.CreateLogger("election"))
        {
            Labels = platform.Labels,
        };
        Task LeadAsync(CancellationToken leading) => RunControllersAsync(api, options, scopes, platform, loops, time, loggers, leading);
        bool isOrderly = await election.RunAsync(LeadAsync, ending.Token).ConfigureAwait(false);
        await ending.CancelAsync().ConfigureAwait(false);
        await caching.ConfigureAwait(false);
        await (webhook?.StopAsync(CancellationToken.None) ?? Task.CompletedTask).ConfigureAwait(false);
        await web.StopAsync(CancellationToken.None).ConfigureAwait(false);
        return isOrderly && !hasFailed ? 0 : 1;
    }

    /// <summary>Runs while this replica holds the Lease.</summary>
    internal static async Task RunControllersAsync(
        KubeApi api,
        OperatorOptions options,
        ScopeControllers[] scopes,
        Platform platform,
        LoopOwner loops,
        TimeProvider time,
        ILoggerFactory loggers,
        CancellationToken cancellationToken)
    {
        IReadOnlyList<string?> namespaces = options.WatchNamespaces ?? (IReadOnlyList<string?>)[options.Namespace];
        var claims = new MeshClaimStore(api, time, loggers.CreateLogger<MeshClaimStore>())
        {
            Owner = options.Webhook?.Owner,
            Labels = platform.Labels,
            Unreadable = () => scopes.SelectMany(scope => scope.Clusters.Unreadable.Keys).Select(key => key.ToString()),
        };
        await claims.LoadAsync(cancellationToken).ConfigureAwait(false);
        var entries = new ConfigEntryController(api, namespaces, Readable, time, loggers) { Claims = Claims };
        var selfService = new SelfServiceController(api, [.. namespaces], Readable, time, loggers)
        {
            ListedScopes = () => namespaces.Where((_, index) => scopes[index].Clusters.Synced.IsCompleted),
        };
        GatewayApiController? gatewayApi = options.GatewayApi is { } settings
            ? new GatewayApiController(api, settings, options.Image, OwnIfListed, time, loggers) { Platform = platform, Claims = Claims }
            : null;
        if (gatewayApi is not null)
        {
            Array.ForEach(scopes, scope => scope.GatewayWarnings = gatewayApi.WarningsOf);
        }

        var podEvents = new WarningEvents(new EventRecorder(api, OperatorIdentity.Name, time, loggers.CreateLogger("events")), time);
        var agentless = new AgentlessPodWatcher(api, platform, Own, podEvents.Tell, time, loggers.CreateLogger("pods"))
        {
            AgentPods = () => scopes.SelectMany(static scope => scope.AgentPods),
            NamespaceOf = name => scopes[0].Namespaces?.Objects.GetValueOrDefault(new ObjectKey(string.Empty, name)),
        };
        List<Loop> parts =
        [
            new("warnings of pods", podEvents.RunAsync),
            new("pods without an agent", agentless.RunAsync),
            new("claims of meshes", token => claims.RunAsync(OwnReadable, [.. scopes.Select(scope => scope.Clusters.Synced)], token)),
            .. scopes.Select(LoopOf),
            new("controller of mesh resources", token => entries.RunAsync(loops, token)),
            new("controller of ACLs, keys and queries", token => selfService.RunAsync(loops, token)),
        ];
        if (gatewayApi is not null)
        {
            parts.Add(new Loop("controller of the Gateway API", token => gatewayApi.RunAsync(loops, token)));
        }

        await loops.RunAsync(parts, cancellationToken).ConfigureAwait(false);

        Loop LoopOf(ScopeControllers scope) =>
            new("controllers of clusters", token => scope.RunAsync(options.Image, platform, Own, Claims, loops, token))
            {
                EndsProcess = true,
            };

        MeshClaims Claims() => claims.Current;
        IEnumerable<ConsulCluster> Readable() => scopes.SelectMany(scope => scope.Clusters.Objects.Values);
        IEnumerable<ConsulCluster> OwnReadable() => Readable().Where(cluster => EntityClaims.OwnerOf(cluster.Metadata) == api.Namespace);
        IEnumerable<ConsulCluster> Own() => scopes.SelectMany(scope => scope.OwnClusters);
        IEnumerable<ConsulCluster>? OwnIfListed() => scopes[0].Clusters.Synced.IsCompleted ? scopes[0].OwnClusters : null;
    }

    private static Task AnswerAsync(HttpContext context, string? trouble)
    {
        context.Response.StatusCode = trouble is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsync(trouble ?? "ok", context.RequestAborted);
    }

    private static Informer<V1Namespace> FollowNamespaces(KubeApi api, TimeProvider time, ILoggerFactory loggers)
    {
        ILogger logger = loggers.CreateLogger(KubeResources.Namespaces.Plural);
        var source = new OptionalSource<V1Namespace>(api, KubeResources.Namespaces, inNamespace: null, Selection.All, time, logger);
        var informer = new Informer<V1Namespace>(source, time, logger) { Reduce = Projections.Trimmed };
        api.Cache.Follow(KubeResources.Namespaces, inNamespace: null, informer);
        return informer;
    }
}
