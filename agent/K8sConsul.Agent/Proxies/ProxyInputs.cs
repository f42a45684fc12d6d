using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.MeshCatalog;

namespace K8sConsul.Agent.Proxies;

/// <summary>The result of a <see cref="ProxyQuery"/>. A part that ACLs hide is an error (403), never a default.</summary>
internal sealed class ProxyInputs(ProxyQuery query, ulong index, IReadOnlyList<ProxyInput> parts)
{
    public ProxyQuery Query => query;

    public ulong Index => index;

    public bool RefersToDirectory => parts is [{ Kind: ProxyInput.Directory }, ..];

    /// <summary>The directory that the parts refer to, if it was asked for and has a view.</summary>
    public MeshDirectory? Directory { get; private init; }

    /// <summary>Stands in for a directory without a view: a server's later result of the same query, which lists all upstreams.</summary>
    public ProxyInputs? Listing { get; private init; }

    /// <summary>Whether the directory is missing, or may lack destinations or addresses that the proxy has had.</summary>
    public bool IsDirectoryBehind =>
        RefersToDirectory && Listing is null && (Directory is not { } shared || shared.Snapshot.Index < parts[0].DirectoryIndexMin);

    /// <summary>The services for which <see cref="Directory"/> does not count: those that the parts exclude, or have themselves.</summary>
    public IReadOnlySet<string> Exceptions => field ??= parts
        .Where(static part => part.Kind is ProxyInput.Excluded or ProxyInput.Upstream)
        .Select(static part => part.Service)
        .ToHashSet(StringComparer.Ordinal);

    public ProxyInput Intentions => Require(ProxyInput.Intentions);

    public ProxyInput Settings => Require(ProxyInput.Settings);

    /// <summary>Only an API gateway has them.</summary>
    public ProxyInput Routes => parts.FirstOrDefault(static part => part.Kind == ProxyInput.Routes)
        ?? throw AclDenial.Deny($"the routes of {GoText.Quote(query.Service)} need a token with mesh:read, and servers of release 2.1");

    /// <summary>If ACLs hide them, the proxy refuses the requests that need a token.</summary>
    public IEnumerable<ConfigEntry> JwtProviders =>
        parts.Where(static part => part.Kind == ProxyInput.JwtProviders).SelectMany(static part => part.Entries);

    public IEnumerable<ProxyInput> Links => parts.Where(static part => part.Kind == ProxyInput.Link);

    /// <summary>Without those of <see cref="Directory"/>.</summary>
    public IEnumerable<ProxyInput> Upstreams => parts.Where(static part => part.Kind == ProxyInput.Upstream);

    public IEnumerable<ProxyInput> Targets => parts.Where(static part => part.Kind == ProxyInput.Target);

    public ConfigEntrySet Entries => field ??= new ConfigEntrySet(parts.SelectMany(static part => part.Entries));

    /// <summary>An upstream that ACLs hide gets no defaults, also if the chain of another upstream has them.</summary>
    public CentralConfig ToCentralConfig()
    {
        IEnumerable<ConfigEntry> own =
            parts.SelectMany(static part => part.Entries.Where(entry => part.Kind != ProxyInput.Upstream || entry.Name == part.Service));
        return new CentralConfig(new ConfigEntrySet(own));
    }

    /// <summary>An export that ACLs hide is left out, so the proxy refuses that peer's callers.</summary>
    public IReadOnlyList<FeedPeer> Peers()
    {
        ILookup<string, string> exports = parts.Where(static part => part.Kind == ProxyInput.PeerExport)
            .SelectMany(static part => part.Peers, static (part, peer) => (Peer: peer.Name, part.Service))
            .ToLookup(static export => export.Peer, static export => export.Service, StringComparer.Ordinal);
        IEnumerable<FeedPeer> peers = parts.Where(static part => part.Kind == ProxyInput.PeerTrust).SelectMany(static part => part.Peers);
        return [.. peers.Select(peer => peer with { Exports = [.. exports[peer.Name]] })];
    }

    /// <summary>A view keeps the records that an update did not change.</summary>
    public bool ConsistsOf(IReadOnlyList<ProxyInput> otherParts) =>
        parts.SequenceEqual<ProxyInput>(otherParts, ReferenceEqualityComparer.Instance);

    public ProxyInputs With(MeshDirectory? directory, ProxyInputs? listing) =>
        new(query, index, parts) { Directory = directory, Listing = listing };

    /// <summary>For a wait, which must keep only what it shares with other proxies.</summary>
    public ProxyInputs WithoutDerivedData() => With(Directory, Listing);

    private ProxyInput Require(string kind) => parts.FirstOrDefault(part => part.Kind == kind)
        ?? throw AclDenial.Deny($"the token may not read the {kind} of {GoText.Quote(query.Service)}");
}
