using System.Collections.Immutable;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Compilation;

/// <summary>
/// Compiles the <see cref="DestinationTable"/>s of a transparent proxy's successive feeds. It replaces only the groups that a changed
/// upstream belongs to. For one caller at a time.
/// </summary>
internal sealed class DestinationCompiler
{
    /// <summary>By the reference of their JSON.</summary>
    private readonly Dictionary<byte[], UpstreamGroup> _groups = [];
    private IReadOnlyList<byte[]> _upstreams = [];
    private byte[] _contextJson = [];
    private ProxyFeed _context = new();
    private ImmutableDictionary<IPAddress, AddressRoutes> _addresses = [];
    private EgressTable _egress = new([]);
    private CompiledGroup? _egressGroup;

    // In the order of the feed.
    private UpstreamGroup[] _withListeners = [];
    private UpstreamGroup[] _withEgress = [];

    public DestinationTable Table => new(_addresses, _egress);

    public RouteIndex Groups { get; private set; } = RouteIndex.Empty;

    /// <summary>Those that have a listener of their own.</summary>
    public IEnumerable<FeedUpstream> ListenerUpstreams => _withListeners.Select(static upstream => upstream.Unpack());

    /// <exception cref="MeshFormatException">An upstream is malformed. After any exception, the compiler is unusable.</exception>
    public void Update(ProxyFeed feed)
    {
        IReadOnlyList<byte[]> upstreams = PackedUpstreams.Pack(feed.Upstreams);
        ProxyFeed context = ContextOf(feed);
        byte[] contextJson = MeshJson.Serialize(context);
        bool isSameContext = contextJson.AsSpan().SequenceEqual(_contextJson);
        context = isSameContext ? _context : context;
        (byte[][] Removed, byte[][] Added) changes =
            isSameContext ? ListChanges.Between(_upstreams, upstreams) : (_upstreams.ToArray(), upstreams.ToArray());
        HashSet<UpstreamGroup> removed = [.. changes.Removed.Select(json => _groups[json])];
        UpstreamGroup[] added = [.. changes.Added.Select(json => new UpstreamGroup(json, context))];

        _upstreams = upstreams;
        _context = context;
        _contextJson = contextJson;
        Replace(removed, added);
    }

    /// <summary>All that routes may read of a feed besides their upstreams. If it changes, all of them are compiled again.</summary>
    private static ProxyFeed ContextOf(ProxyFeed feed) => new()
    {
        Datacenter = feed.Datacenter,
        TrustDomain = feed.TrustDomain,
        ListsMeshGateways = feed.ListsMeshGateways,
        Peers = [.. feed.Peers.Select(static peer => peer with { Exports = [] })],
        Service = new FeedService
        {
            Locality = feed.Service.Locality,
            Meta = feed.Service.Meta.Where(static it => it.Key is PodMeta.ClusterId or PodMeta.Node).ToDictionary(StringComparer.Ordinal),
        },
    };

    private void Replace(HashSet<UpstreamGroup> removed, UpstreamGroup[] added)
    {
        foreach (UpstreamGroup upstream in removed)
        {
            _groups.Remove(upstream.Json);
        }

        foreach (UpstreamGroup upstream in added)
        {
            _groups.Add(upstream.Json, upstream);
        }

        List<RouteGroup> oldGroups = [.. removed];
        List<RouteGroup> newGroups = [.. added];
        ReplaceAddresses(removed, added, oldGroups, newGroups);
        _withListeners = Merge(_withListeners, removed, added.Where(static upstream => upstream.HasListener));
        UpstreamGroup[] withEgress = Merge(_withEgress, removed, added.Where(static upstream => upstream.IsEgress));
        if (!withEgress.SequenceEqual(_withEgress))
        {
            _withEgress = withEgress;
            ReplaceEgress(oldGroups, newGroups);
        }

        Groups = Groups.With(oldGroups, newGroups);
    }

    private void ReplaceAddresses(
        HashSet<UpstreamGroup> removed, UpstreamGroup[] added, List<RouteGroup> oldGroups, List<RouteGroup> newGroups)
    {
        ILookup<IPAddress, UpstreamGroup> joining = added
            .SelectMany(static upstream => upstream.Addresses, static (upstream, address) => (Upstream: upstream, Address: address))
            .ToLookup(static pair => pair.Address, static pair => pair.Upstream);
        var addresses = _addresses.ToBuilder();
        foreach (IPAddress address in removed.Concat(added).SelectMany(static upstream => upstream.Addresses).Distinct())
        {
            var old = (AddressGroup?)_addresses.GetValueOrDefault(address);
            if (old is not null)
            {
                oldGroups.Add(old);
                addresses.Remove(address);
            }

            if (Merge(old?.Upstreams ?? [], removed, joining[address]) is { Length: > 0 } upstreams)
            {
                var group = new AddressGroup(address, upstreams, _context);
                newGroups.Add(group);
                addresses.Add(address, group);
            }
        }

        _addresses = addresses.ToImmutable();
    }

    private void ReplaceEgress(List<RouteGroup> oldGroups, List<RouteGroup> newGroups)
    {
        if (_egressGroup is not null)
        {
            oldGroups.Add(_egressGroup);
        }

        List<string> warnings = [];
        var routes = new RouteCompiler(_context, warnings);
        ProxyFeed feed = _context with { Upstreams = [.. _withEgress.Select(static upstream => upstream.Unpack())] };
        _egress = new EgressCompiler(feed, routes, warnings).Compile();
        _egressGroup = new CompiledGroup([.. routes.Clusters], _egress.Queries, warnings);
        newGroups.Add(_egressGroup);
    }

    /// <summary>Changes a list of upstreams, and keeps it in the order of the feed. Both lists are in that order.</summary>
    private UpstreamGroup[] Merge(UpstreamGroup[] old, HashSet<UpstreamGroup> removed, IEnumerable<UpstreamGroup> added)
    {
        UpstreamGroup[] kept = Array.FindAll(old, upstream => !removed.Contains(upstream));
        UpstreamGroup[] all = [.. kept, .. added];
        if (kept.Length == 0 || kept.Length == all.Length)
        {
            return all;
        }

        HashSet<byte[]> members = [.. all.Select(static upstream => upstream.Json)];
        return [.. _upstreams.Where(members.Contains).Select(json => _groups[json])];
    }
}
