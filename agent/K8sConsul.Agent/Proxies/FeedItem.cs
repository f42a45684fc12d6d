using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;

namespace K8sConsul.Agent.Proxies;

/// <summary>One item of a long list in a <see cref="ProxyFeed"/>. It is hashed once, and many feeds may share it. Immutable.</summary>
internal sealed class FeedItem
{
    private readonly Func<byte[]>? _encode;
    private readonly byte[]? _json;

    public FeedItem(string key, byte[] json)
    {
        Key = key;
        Digest = ProxyInput.DigestOf(json);
        _json = json;
    }

    /// <summary>An item that saves memory by encoding itself again for each response.</summary>
    public FeedItem(string key, Func<byte[]> encode)
    {
        Key = key;
        Digest = ProxyInput.DigestOf(encode());
        _encode = encode;
    }

    /// <summary>A list is in the ordinal order of its keys.</summary>
    public string Key { get; }

    public UInt128 Digest { get; }

    /// <summary>Of an upstream.</summary>
    public IReadOnlyList<string> Frontends { get; init; } = [];

    public byte[] ToJson() => _json ?? _encode!();
}
