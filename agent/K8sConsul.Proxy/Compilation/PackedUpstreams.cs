using System.Collections;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Compilation;

/// <summary>The upstreams of a feed as JSON, which is smaller than their records. Each access parses one.</summary>
/// <param name="items">An upstream that has not changed is the same array as in the last feed.</param>
internal sealed class PackedUpstreams(IReadOnlyList<byte[]> items) : IReadOnlyList<FeedUpstream>
{
    public int Count => items.Count;

    private IReadOnlyList<byte[]> Items => items;

    public FeedUpstream this[int index] => Unpack(items[index]);

    public static IReadOnlyList<byte[]> Pack(IReadOnlyList<FeedUpstream> upstreams) =>
        upstreams is PackedUpstreams packed ? packed.Items : [.. upstreams.Select(MeshJson.Serialize)];

    /// <exception cref="MeshFormatException">It is no upstream.</exception>
    public static FeedUpstream Unpack(byte[] json) => MeshJson.Parse<FeedUpstream>(json);

    public IEnumerator<FeedUpstream> GetEnumerator() => items.Select(Unpack).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
