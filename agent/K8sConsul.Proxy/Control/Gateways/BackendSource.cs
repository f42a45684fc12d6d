using System.Collections.ObjectModel;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Control;

/// <summary>Asks the agent, by the gateway's name, for the backends of a model that are in the catalog.</summary>
/// <remarks>A <see cref="ServiceWatcher"/> runs it, and so watches the gateway's certificate and the instances of these backends.</remarks>
internal sealed class BackendSource(string service) : ProxySource
{
    private readonly ChangeSignal _changed = new();
    private volatile Request _wanted = new([], Version: 0);
    private volatile ProxyFeed? _compiled;

    /// <summary>What the last feed was read for, and the agent's hash of it.</summary>
    private (Request Request, string Hash)? _answered;

    /// <summary>The last feed that the watcher has compiled; null before the first.</summary>
    public ProxyFeed? Feed => _compiled;

    /// <summary>The feed of a gateway that has not heard from an agent.</summary>
    public ProxyFeed EmptyFeed { get; } = new() { Service = new FeedService { Kind = ServiceKinds.ApiGateway, Service = service } };

    internal override bool IsCheckedByAgent => false;

    public static GatewayBackend[] BackendsOf(GatewayModel model) =>
        [.. model.Backends.Where(static backend => backend.Kind is GatewayBackend.Mesh or GatewayBackend.Catalog)];

    /// <summary>Whether a feed has all that the model needs from it.</summary>
    public static bool Covers(ProxyFeed? feed, GatewayModel model) => feed is null
        ? BackendsOf(model).Length == 0
        : feed.Upstreams.Select(static it => (it.Upstream.DestinationPeer, it.Upstream.DestinationName)).ToHashSet()
            .IsSupersetOf(UpstreamsOf(model.Backends));

    /// <summary>Ends a blocking read if the model needs other backends. For one caller at a time.</summary>
    public void Follow(GatewayModel model)
    {
        GatewayBackend[] backends = BackendsOf(model);
        if (!MeshJson.Serialize(backends).AsSpan().SequenceEqual(MeshJson.Serialize(_wanted.Backends)))
        {
            _wanted = new Request(backends, _wanted.Version + 1);
            _changed.Set();
        }
    }

    internal override async Task<ProxyFeed> ReadAsync(ConsulClient client, string? hash, TimeSpan wait, CancellationToken cancellationToken)
    {
        while (true)
        {
            Task changed = _changed.Next;
            Request request = _wanted;
            string? known = hash is not null && _answered?.Request.Version == request.Version ? _answered.Value.Hash : null;
            using var superseded = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            Task<ProxyFeed> read = FetchAsync(client, QueryFor(request.Backends, known, wait), superseded.Token);
            if (await FirstTask.WaitAsync([read, changed], CancellationToken.None) == read)
            {
                ProxyFeed feed = await read;
                _answered = (request, feed.Hash);

                // The model alone opens listeners, so the central keys for binding are left out.
                FeedProxy proxy = feed.Service.Proxy with { Config = ReadOnlyDictionary<string, object?>.Empty };
                return feed with { Hash = $"{feed.Hash}+{request.Version}", Service = EmptyFeed.Service with { Proxy = proxy } };
            }

            await superseded.CancelAsync();
            await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    internal override ProxyConfig Compile(ProxyFeed feed)
    {
        ProxyConfig config = ConfigCompiler.CompileBackends(feed, _answered?.Request.Backends ?? []);
        _compiled = feed;
        return config;
    }

    private static IEnumerable<(string Peer, string Service)> UpstreamsOf(IEnumerable<GatewayBackend> backends) => backends
        .Where(static backend => backend.Kind == GatewayBackend.Mesh)
        .SelectMany(static backend => backend.Services, static (backend, name) => (backend.Peer, name))
        .Distinct();

    private ConsulRequest<byte[]> QueryFor(GatewayBackend[] backends, string? hash, TimeSpan wait)
    {
        (string Peer, string Service)[] upstreams = [.. UpstreamsOf(backends)];
        IEnumerable<string> local = upstreams.Where(static it => it.Peer.Length == 0).Select(static it => it.Service);
        return ProxyApi.WithPeerUpstreams(ProxyApi.Config(service, local, hash, wait), upstreams.Where(static it => it.Peer.Length > 0));
    }

    private sealed record Request(GatewayBackend[] Backends, int Version);
}
