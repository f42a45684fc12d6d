using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Model;
using K8sConsul.Server.Leader;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;
using K8sConsul.State;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Peering;

/// <summary>Peerings with other clusters, the services exported to them, and reads from them.</summary>
internal sealed class PeeringModule : IServerModule<PeeringModule>, IDisposable
{
    private readonly PeeringEndpoints _peerings;
    private readonly PeerExchange _exchange;
    private readonly ExportEndpoints _exports;
    private readonly TrustKeeper _trust;
    private readonly TrustSync _trustSync;
    private readonly PeerMonitor _monitor;
    private readonly bool _isEnabled;

    /// <param name="catalog">The routes of the catalog, some of which peers may read.</param>
    public PeeringModule(ServerContext server, ClusterParts cluster, ApiRouter catalog)
    {
        ConsulServerOptions options = server.Options;
        var grants = new PeerGrants(server.Time);
        var links = new PeerLinks((ulong)Random.Shared.NextInt64(), server.Time);
        var reads = new PeerReads(server.Reader, links, options.ReadLimits);
        Read = new ApiOperation("GET", ApiScope.Server, Permission.CheckedByHandler(AclAccess.Read, AclResource.Service), reads.ReadAsync);
        _trust = new TrustKeeper(server);
        _trustSync = new TrustSync(server, _trust, links);
        _isEnabled = options.HasPeering;
        var instances = new ExportedInstances(server.Reader);
        _exchange = new PeerExchange(server.Store, server.Log, grants, _trust, instances, catalog, options.Datacenter, server.Time);
        _monitor = new PeerMonitor(server, reads, links, _exchange);
        _exports = new ExportEndpoints(server.Reader, grants, options.Datacenter);
        _peerings = new PeeringEndpoints(
            server.Store,
            server.Log,
            server.Formats,
            links,
            _monitor,
            _exchange,
            grants,
            Invite,
            server.Time,
            server.Loggers.CreateLogger<PeeringEndpoints>());

        PeeringInvitation? Invite() => PeeringBody.Invite(
            options.PublicApi(), cluster.WideArea.ServersOf(options.Datacenter) ?? [options.RpcAdvertise.ToString()], options.Datacenter);
    }

    /// <summary>Handles the reads with <c>?peer</c>.</summary>
    public ApiOperation Read { get; }

    public static IEnumerable<ApiRoute> Routes(RouteBinder<PeeringModule> bind) => [.. UserRoutes(bind), .. PeerRoutes(bind)];

    public IEnumerable<LeaderDuty> LeaderDuties() =>
        _isEnabled ? [new("peer trust", _trustSync.RunAsync), new("peer monitor", _monitor.RunAsync)] : [];

    /// <summary>On the leader: what is wrong with the peerings and the exports. It waits for no peer.</summary>
    public FeatureReport Report(StateSnapshot state)
    {
        PeeringRecord[] peerings = _isEnabled ? [.. state.Peerings().Peerings] : [];
        IEnumerable<Finding> unknown = (state.ExportedServices().Exports?.Services ?? [])
            .SelectMany(static service => service.Consumers, static (_, consumer) => consumer.Peer)
            .Where(static peer => peer.Length > 0)
            .Except(peerings.Select(static peering => peering.Name), StringComparer.OrdinalIgnoreCase)
            .Select(static peer => new Finding(Finding.UnknownConsumer, peer));
        return FeatureReport.Of(peerings.Length, peerings.Select(FindingOf).OfType<Finding>().Concat(unknown));
    }

    public void Dispose() => _trust.Dispose();

    /// <summary>Only the first cause counts: the roots cannot be exchanged with a peer that does not respond.</summary>
    private Finding? FindingOf(PeeringRecord peering)
    {
        if (peering.State == PeeringState.Terminated)
        {
            return new Finding(Finding.PeerTerminated, peering.Name);
        }

        return _monitor.FindingOf(peering) switch
        {
            null => _trust.FindingOf(peering) ?? _trustSync.FindingOf(peering),

            // Such a peer brings its roots itself.
            { Kind: Finding.PeerOneWay } oneWay => _trust.FindingOf(peering) ?? oneWay,
            var failure => failure,
        };
    }

    private static ApiRoute[] UserRoutes(RouteBinder<PeeringModule> bind)
    {
        Permission read = Permission.To(AclAccess.Read, AclResource.Peering);
        Permission write = Permission.To(AclAccess.Write, AclResource.Peering);
        Permission readMesh = Permission.To(AclAccess.Read, AclResource.Mesh);
        return
        [
            new(
                "/v1/peering/token",
                bind.Post(ApiScope.Leader, write, static m => m._peerings.TokenAsync).WithExamples(PeeringExamples.CreateToken))
            {
                NeedsPeering = true,
                BodyBytesMax = PeeringBody.BytesMax,
            },
            new(
                "/v1/peering/establish",
                bind.Post(ApiScope.Leader, write, static m => m._peerings.EstablishAsync).WithoutExamples("it calls another cluster"))
            {
                NeedsPeering = true,
                BodyBytesMax = PeeringBody.BytesMax,
            },
            new("/v1/peerings", bind.Get(ApiScope.Leader, read, static m => m._peerings.ListAsync)) { NeedsPeering = true },
            new(
                "/v1/peering/",
                bind.Get(ApiScope.Leader, read, static m => m._peerings.ReadAsync),
                bind.Delete(ApiScope.Leader, write, static m => m._peerings.DeleteAsync).WithExamples(PeeringExamples.Delete))
            {
                NeedsPeering = true,
            },
            new("/v1/imported-services", bind.Get(ApiScope.Leader, readMesh, static m => m._peerings.ImportedAsync))
            {
                NeedsPeering = true,
            },
            new("/v1/exported-services", bind.Get(ApiScope.Read, readMesh, static m => m._exports.ResolveAsync)),
            new(
                "/v1/internal/ui/exported-services",
                bind.Get(ApiScope.Read, Permission.Filtered(AclResource.Service), static m => m._exports.ForPeerAsync))
            {
                NeedsPeering = true,
            },
        ];
    }

    /// <summary>Other clusters call these. They present the peering's secret instead of a token, and the handlers check it.</summary>
    private static ApiRoute[] PeerRoutes(RouteBinder<PeeringModule> bind)
    {
        return
        [
            Route(
                "introduce",
                bind.Post(ApiScope.Leader, Permission.Open, static m => m._exchange.IntroduceAsync).WithExamples(PeeringExamples.Introduce),
                PeeringBody.BytesMax),
            Route(
                "end",
                bind.Post(ApiScope.Leader, Permission.Open, static m => m._exchange.EndAsync).WithExamples(PeeringExamples.End),
                bodyBytesMax: 0),
            Route(
                "trust",
                bind.Post(ApiScope.Leader, Permission.Open, static m => m._exchange.TrustAsync).WithExamples(PeeringExamples.Trust),
                TrustRules.BundleBytesMax),
            Route("read/", bind.Get(ApiScope.Read, Permission.Open, static m => m._exchange.ReadAsync), ApiRoute.DefaultBodyBytesMax),
        ];

        static ApiRoute Route(string path, ApiOperation operation, long bodyBytesMax) =>
            new(PeeringApi.BetweenPeers + path, operation) { NeedsPeering = true, IgnoresDatacenter = true, BodyBytesMax = bodyBytesMax };
    }
}
