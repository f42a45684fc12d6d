using System.Globalization;
using K8sConsul.Acl;
using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.Tests.Views;
using K8sConsul.Agent.Views;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>The way of a feed from a server's state to its JSON, without a network. The stream moves only when the test says so.</summary>
internal sealed class FeedRig : IClusterApi, IDisposable
{
    private readonly CompiledDirectories _directories = new();
    private readonly ProxyInputSource _withViews;
    private readonly ProxyInputSource _withoutViews;

    public FeedRig()
    {
        Server = new TestReplica(Time);
        Views = new ViewStore(new ViewOptions(), Time);
        Link = new TestLink(Views, Server);
        _withViews = new ProxyInputSource(Views, this, Time);
        _withoutViews = new ProxyInputSource(views: null, this, Time);
    }

    public ManualTime Time { get; } = new();

    public TestReplica Server { get; }

    public ViewStore Views { get; }

    public TestLink Link { get; }

    public int ForwardedReads { get; private set; }

    /// <summary>The responses to forwarded reads that had any input.</summary>
    public int ForwardedLists { get; private set; }

    public bool FailsForwardedReads { get; set; }

    /// <summary>As a server does when the rights of the token change during the wait.</summary>
    public bool RepeatsWithoutBlocking { get; set; }

    public static ServiceRecord Sidecar(string service, params UpstreamRecord[] upstreams) => new()
    {
        Node = "n1",
        Id = service + "-proxy",
        Service = service + "-proxy",
        Kind = ServiceKinds.Sidecar,
        Proxy = new ProxyRecord { DestinationServiceName = service, Mode = "transparent", Upstreams = upstreams },
    };

    public static ProxyQuery QueryOf(ServiceRecord proxy, string policy = "allow") =>
        ProxyQuery.Of(CentralConfig.SubjectOf(proxy)!, proxy) with { DefaultPolicy = policy, UsesDirectory = true };

    public static byte[] JsonOf(EncodedFeed feed, EncodedFeed? known = null)
    {
        using var response = ApiResponse.Json(Request(TestReplica.Token), json => feed.Write(json, known));
        return response.Body.ToArray();
    }

    public static ProxyFeed Parse(EncodedFeed feed, EncodedFeed? known = null) => MeshJson.Parse<ProxyFeed>(JsonOf(feed, known));

    public void Write(ConfigEntry entry) => Server.Apply(new ConfigEntryCommand([new(entry.Normalize())]));

    public void Register(ServiceRecord instance) =>
        Server.Apply(new RegisterCommand { Node = new NodeRecord { Node = instance.Node, Address = "10.0.0.1" }, Service = instance });

    /// <summary>Brings the views of a proxy up to date. This opens the directory whether or not the proxy needs it.</summary>
    public void Sync(ProxyQuery query, string token = TestReplica.Token)
    {
        Assert.NotNull(Views.Open(MeshTopics.ProxyInputs, query.ToParameters().Encode(), token));
        Assert.NotNull(Views.Open(MeshTopics.Directory, query.Format.ToNumber(), token));
        Link.Sync();
    }

    public Task<ProxyInputs> ReadViewsAsync(
        ProxyQuery query, string token = TestReplica.Token, ProxyInputs? known = null, DirectoryNeed need = DirectoryNeed.Now) =>
        _withViews.ReadAsync(Request(token), query, known, need, TestContext.Current.CancellationToken);

    /// <summary>Reads as an agent without views does. The server then lists every upstream.</summary>
    public Task<ProxyInputs> ForwardAsync(ProxyQuery query, string token = TestReplica.Token, ProxyInputs? known = null) =>
        _withoutViews.ReadAsync(Request(token), query, known, DirectoryNeed.Now, TestContext.Current.CancellationToken);

    public EncodedFeed Build(ServiceRecord proxy, ProxyInputs inputs, bool mergesCentralConfig = true, EncodedFeed? held = null)
    {
        CentralConfig? central = mergesCentralConfig ? inputs.ToCentralConfig() : null;
        var builder = new ProxyFeedBuilder(inputs, "dc1", "example.consul", _directories)
        {
            MeshGateway = proxy.Kind != ServiceKinds.MeshGateway ? null : new FeedMeshGateway
            {
                Services = [.. inputs.Targets.Select(static target => new FeedGatewayService { Name = target.Service })],
                Datacenters = ["dc2"],
            },
        };
        return builder.Build(proxy, central?.Merge(proxy) ?? proxy, central, held);
    }

    public async ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ForwardedReads++;
        if (FailsForwardedReads)
        {
            return ApiResponse.Text(500, "No known Consul servers");
        }

        if (RepeatsWithoutBlocking)
        {
            request = request.WithoutBlocking();
        }

        Authorizer? authorizer = await Server.Authorities.ResolveAsync(request.Token, cancellationToken);
        var topic = (ProxyInputTopic)MeshTopics.ProxyInputs;
        using var watches = new WatchSet();
        (ulong index, IReadOnlyList<ProxyInput> all) = topic.ReadForwarded(Server.Store.Current, request.Query, watches);
        if (request.MayBlock && Math.Max(index, 1) <= ulong.Parse(request.Query["index"], CultureInfo.InvariantCulture))
        {
            await Task.WhenAny(watches.Signalled, Task.Delay(ProxyInputSource.ForwardedWait, Time, cancellationToken));
            cancellationToken.ThrowIfCancellationRequested();
            (index, all) = topic.ReadForwarded(Server.Store.Current, request.Query, watches: null);
        }

        ForwardedLists += all.Count > 0 ? 1 : 0;
        IEnumerable<ProxyInput> inputs = all.Where(input => input.IsVisibleTo(authorizer!));
        return ApiResponse.Json(request, json => RecordJson.WriteList(json, [.. inputs], ProxyInput.Write))
            .WithMeta(new ReadMeta(index, KnownLeader: true, TimeSpan.Zero, Consistency: null));
    }

    public void Dispose() => Link.Dispose();

    private static ApiRequest Request(string token) =>
        new() { Method = "GET", Path = "/", Token = token, Source = new ApiSource("n1", "dc1", "127.0.0.1") };
}
