using System.Runtime.CompilerServices;
using K8sConsul.Acl;
using K8sConsul.Agent.Api;
using K8sConsul.Agent.Certificates;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Local;
using K8sConsul.Api;
using K8sConsul.Clustering.Sync;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Proxies;

/// <summary>The reads of one local service that include central configuration. They block on a hash of their response.</summary>
internal sealed class ServiceConfigEndpoints(
    Func<RuntimeConfig> config,
    LocalRegistry registry,
    ProxyInputSource source,
    MeshCertificates certificates,
    MeshGatewayFeed meshGateways,
    TimeProvider time)
{
    private const int UpstreamsMax = 4096;

    /// <summary>How long <c>/v1/agent/service/:id</c> waits for central configuration, and how often it tries again.</summary>
    private static readonly TimeSpan CentralTimeout = TimeSpan.FromSeconds(2);

    private readonly CompiledDirectories _directories = new();

    // A change may come between two requests of a proxy. The last feed of its registration then tells what the proxy has.
    private readonly ConditionalWeakTable<ServiceRecord, EncodedFeed> _lastFeeds = [];

    /// <param name="previous">The result that the request has waited on. It has the hash that the request states.</param>
    private delegate Task<Result> Read(ApiRequest request, Result? previous, CancellationToken cancellationToken);

    public IEnumerable<ApiRoute> Routes() =>
    [
        Route("/v1/agent/service/", AclAccess.Read, (request, _, stop) => ServiceAsync(request, stop)),
        Route("/v1/agent/connect/proxy-config/", AclAccess.Write, ProxyConfigAsync),
    ];

    /// <summary>Whether the request's argument is the service of a local proxy, or is linked to a local terminating gateway.</summary>
    /// <remarks>A gateway counts only if the token may act as it.</remarks>
    public async Task<bool> HasProxyForAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ServiceRecord[] local = [.. registry.State.Current.Services.Values.Select(static service => service.Record)];
        if (Array.Exists(local, record => CentralConfig.SubjectOf(record) == request.Argument))
        {
            return true;
        }

        foreach (ServiceRecord gateway in local.Where(record =>
            record.Kind == ServiceKinds.TerminatingGateway && request.Authorizer.May(AclAccess.Write, AclResource.Service, record.Service)))
        {
            // The query of the gateway's own feed, so that the two share a view.
            ProxyQuery query = QueryOf(gateway.Service, gateway) with { Format = FormatVersions.Current };
            ProxyInputs inputs = await source.ReadAsync(request, query, known: null, cancellationToken).ConfigureAwait(false);
            if (inputs.Links.Any(link => link.Service == request.Argument))
            {
                return true;
            }
        }

        return false;
    }

    private ApiRoute Route(string path, AclAccess access, Read read)
    {
        var permission = Permission.CheckedByHandler(access, AclResource.Service);
        return new ApiRoute(path, new ApiOperation("GET", ApiScope.Agent, permission, (request, stop) => PollAsync(request, read, stop)))
        {
            HasName = id => registry.State.Current.Services.ContainsKey(id),
        };
    }

    private async ValueTask<ApiResponse> PollAsync(ApiRequest request, Read read, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(LongPoll.WaitOf(request, config().Queries), time, cancellationToken);
        Result? result = null;
        while (true)
        {
            Task[] registration = request.Argument.Length > 0 ? [registry.NextServiceChange(request.Argument)] : [];
            result = await read(request, result, cancellationToken).ConfigureAwait(false);
            if (result.Hash != request.Query["hash"] || deadline.Token.IsCancellationRequested)
            {
                return ApiResponse.Json(request, result.Write).WithHeader("X-Consul-Contenthash", result.Hash);
            }

            using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
            Task[] central = result.StartWaits(stop.Token);
            result = result with { CentralWait = central[0] };
            await FirstTask.WaitAsync([.. central, .. registration], CancellationToken.None).ConfigureAwait(false);
            await stop.CancelAsync().ConfigureAwait(false);

            // If the wait has failed, the next read reports why.
            await Task.WhenAll(central).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private async Task<Result> ServiceAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ServiceRecord registered = Registered(request.Argument);
        request.Authorizer.Demand(AclAccess.Read, AclResource.Service, registered.Service);
        if (!config().Mesh.MergesCentralConfig || CentralConfig.SubjectOf(registered) is not { } service)
        {
            return Show(registered, stop => Task.Delay(Timeout.InfiniteTimeSpan, time, stop));
        }

        ProxyQuery query = QueryOf(service, registered);
        using var deadline = new Deadline(CentralTimeout, time, cancellationToken);
        try
        {
            ProxyInputs inputs = await source.ReadAsync(request, query, known: null, deadline.Token).ConfigureAwait(false);
            return Show(inputs.ToCentralConfig().Merge(registered), stop => source.ReadAsync(request, query, inputs, stop));
        }
        catch (Exception e) when (e is ApiRefusedException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // This endpoint must work without servers, and no access decision depends on it.
            return Show(registered, stop => Task.Delay(CentralTimeout, time, stop));
        }

        Result Show(ServiceRecord record, Func<CancellationToken, Task> wait)
        {
            string hash = ContentHash.Of(record);
            return new Result(hash, json => LocalJson.WriteService(json, record, request.Source.Datacenter, hash), wait);
        }
    }

    private async Task<Result> ProxyConfigAsync(ApiRequest request, Result? previous, CancellationToken cancellationToken)
    {
        ServiceRecord registered = request.Argument.Length > 0 ? Registered(request.Argument) : Unregistered(request.Query);
        string service = CentralConfig.SubjectOf(registered) ?? registered.Service;
        request.Authorizer.Demand(AclAccess.Write, AclResource.Service, service);
        if (CentralConfig.SubjectOf(registered) is null)
        {
            throw ApiRefusedException.BadRequest($"{GoText.Quote(registered.Id)} is neither a connect-proxy nor a gateway");
        }

        string trustDomain = await certificates.TrustDomainAsync(cancellationToken).ConfigureAwait(false);
        FormatVersion format = FormatVersions.Negotiate(request.Query[FormatVersions.Parameter]);
        ProxyQuery query = QueryOf(service, registered) with { Format = format };
        string subject = query.ToParameters().Encode();
        string hash = request.Query["hash"];
        EncodedFeed? held = previous?.Feed ?? LastFeed(registered, hash);
        ProxyInputs inputs = previous is { CentralWait: Task<ProxyInputs> { IsCompletedSuccessfully: true } wait }
            && previous.Subject == subject
            ? await wait.ConfigureAwait(false)
            : await source.ReadAsync(request, query, known: null, NeedOf(held), cancellationToken).ConfigureAwait(false);
        CentralConfig? central = config().Mesh.MergesCentralConfig ? inputs.ToCentralConfig() : null;
        var builder = new ProxyFeedBuilder(inputs, request.Source.Datacenter, trustDomain, _directories)
        {
            MeshGateway = query.Kind == ServiceKinds.MeshGateway
                ? await meshGateways.ReadAsync(request, inputs, cancellationToken).ConfigureAwait(false)
                : null,
        };
        ServiceRecord merged = WithLocality(
            await WithExposedChecksAsync(central?.Merge(registered) ?? registered, cancellationToken).ConfigureAwait(false));
        EncodedFeed feed = builder.Build(registered, merged, central, held);
        if (request.Argument.Length > 0)
        {
            _lastFeeds.AddOrUpdate(registered, feed);
        }

        EncodedFeed? stated = feed.Hash == hash ? feed : held;
        EncodedFeed? since = request.Query.Has("changes") ? stated : null;
        ProxyInputs used = inputs.WithoutDerivedData();
        return new Result(feed.Hash, json => feed.Write(json, since), stop => source.ReadAsync(request, query, used, NeedOf(feed), stop))
        {
            Feed = feed,
            Subject = subject,
            WaitForOtherChange = builder.MeshGateway is { } known ? stop => meshGateways.WaitForChangeAsync(request, known, stop) : null,
        };
    }

    private static DirectoryNeed NeedOf(EncodedFeed? held) => held is { IsTransparent: true } ? DirectoryNeed.Later : DirectoryNeed.Now;

    /// <summary>The last feed may have been made for another token, so it counts only for a request that states its hash.</summary>
    private EncodedFeed? LastFeed(ServiceRecord registered, string hash) =>
        _lastFeeds.TryGetValue(registered, out EncodedFeed? last) && last.Hash == hash ? last : null;

    private ProxyQuery QueryOf(string service, ServiceRecord registered)
    {
        ProxyQuery query = ProxyQuery.Of(service, registered) with { DefaultPolicy = config().Mesh.DefaultIntentionPolicy };
        string mode = query.Mode.Length == 0 && !config().Mesh.MergesCentralConfig ? "direct" : query.Mode;
        return query with { Mode = mode, UsesDirectory = mode != "direct" };
    }

    private ServiceRecord WithLocality(ServiceRecord service)
    {
        (string region, string zone) = (config().Identity.Region, config().Identity.Zone);
        bool inherits = service.Locality is null or { Region: "", Zone: "" } && (region.Length > 0 || zone.Length > 0);
        return inherits ? service with { Locality = new LocalityRecord { Region = region, Zone = zone } } : service;
    }

    private async Task<ServiceRecord> WithExposedChecksAsync(ServiceRecord service, CancellationToken cancellationToken) =>
        service.Proxy is { } proxy
        && await registry.ExposeChecksAsync(service.Id, proxy.Expose.Checks, cancellationToken).ConfigureAwait(false) is [_, ..] paths
            ? service with { Proxy = proxy with { Expose = proxy.Expose with { Paths = [.. proxy.Expose.Paths, .. paths] } } }
            : service;

    private ServiceRecord Registered(string id) => registry.State.Current.TryGetService(id, out LocalService? service)
        ? service.Record
        : throw new ApiRefusedException(404, $"unknown service ID: {id}");

    /// <summary>A proxy that is configured by its flags, or that has lost its registration.</summary>
    private static ServiceRecord Unregistered(ApiQuery query)
    {
        UpstreamRecord[] upstreams =
        [
            .. query.All("upstream").Select(static name => new UpstreamRecord { DestinationType = "service", DestinationName = name }),
            .. query.All("peer-upstream").Select(PeerUpstream),
        ];
        if (query["service"] is not { Length: > 0 } service || upstreams.Length > UpstreamsMax)
        {
            throw ApiRefusedException.BadRequest($"Expected a proxy ID, or ?service with at most {UpstreamsMax} upstreams");
        }

        if (query["kind"] is { Length: > 0 } kind and not ServiceKinds.Sidecar)
        {
            return ServiceRecord.Empty with { Kind = kind, Service = service };
        }

        return ServiceRecord.Empty with
        {
            Kind = "connect-proxy",
            Proxy = new ProxyRecord
            {
                DestinationServiceName = service,
                Mode = "direct",
                Upstreams = [.. upstreams],
            },
        };
    }

    private static UpstreamRecord PeerUpstream(string text) => text.Split('/', 2) is [{ Length: > 0 } peer, { Length: > 0 } name]
        ? new UpstreamRecord { DestinationType = "service", DestinationName = name, DestinationPeer = peer }
        : throw ApiRefusedException.BadRequest($"Expected ?peer-upstream=PEER/SERVICE, not {GoText.Quote(text)}");

    private sealed record Result(string Hash, Action<GoJsonWriter> Write, Func<CancellationToken, Task> WaitForCentralChange)
    {
        public EncodedFeed? Feed { get; init; }

        /// <summary>The encoded query of the feed.</summary>
        public string? Subject { get; init; }

        public Func<CancellationToken, Task>? WaitForOtherChange { get; init; }

        /// <summary>The task of <see cref="WaitForCentralChange"/>, once the request has waited. It may have the next inputs.</summary>
        public Task? CentralWait { get; init; }

        public Task[] StartWaits(CancellationToken stop) =>
            WaitForOtherChange is { } other ? [WaitForCentralChange(stop), other(stop)] : [WaitForCentralChange(stop)];
    }
}
