using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text.Json;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;

namespace K8sConsul.Agent.Proxies;

/// <summary>The body of a health response, split into its instances, so that a proxy can get only those that it lacks. Immutable.</summary>
internal sealed class InstanceList
{
    private const int HashBytes = 12;

    // All sidecars that read one view get the same body.
    private static readonly ConditionalWeakTable<byte[], InstanceList> _byBody = [];

    private readonly List<ReadOnlyMemory<byte>> _instances = [];

    private InstanceList(ReadOnlyMemory<byte> body)
    {
        // A proxy's opaque configuration can be nested deeply. The reader keeps one bit for each level.
        var reader = new Utf8JsonReader(body.Span, new JsonReaderOptions { MaxDepth = int.MaxValue });
        _ = reader.Read();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            int start = (int)reader.TokenStartIndex;
            reader.Skip();
            _instances.Add(body[start..(int)reader.BytesConsumed]);
        }

        Digests = [.. _instances.Select(static instance => ProxyInput.DigestOf(instance.Span))];
        Hash = Convert.ToHexStringLower(SHA256.HashData(MemoryMarshal.AsBytes(Digests.AsSpan())), 0, HashBytes);
    }

    public UInt128[] Digests { get; }

    public string Hash { get; }

    /// <param name="body">A JSON array that never changes.</param>
    public static InstanceList Of(ReadOnlyMemory<byte> body) =>
        MemoryMarshal.TryGetArray(body, out ArraySegment<byte> segment) && segment.Array is { } whole && whole.Length == body.Length
            ? _byBody.GetValue(whole, static array => new InstanceList(array))
            : new InstanceList(body);

    /// <summary>What turns an earlier list into this one. It is the least if the instances that stay keep their order.</summary>
    /// <param name="earlier">Its <see cref="Digests"/>.</param>
    public (IReadOnlyList<FeedSplice> Splices, IReadOnlyList<ReadOnlyMemory<byte>> Added) ChangesSince(UInt128[] earlier)
    {
        var positions = new Dictionary<UInt128, int>(earlier.Length);
        for (int at = 0; at < earlier.Length; at++)
        {
            positions[earlier[at]] = at;
        }

        List<FeedSplice> splices = [];
        List<ReadOnlyMemory<byte>> added = [];
        int next = 0;
        int placed = 0;
        for (int at = 0; at < Digests.Length; at++)
        {
            if (positions.TryGetValue(Digests[at], out int kept) && kept >= next)
            {
                ReplaceUpTo(kept);
            }
            else
            {
                added.Add(_instances[at]);
            }
        }

        ReplaceUpTo(earlier.Length);
        return (splices, added);

        void ReplaceUpTo(int end)
        {
            if (end > next || added.Count > placed)
            {
                splices.Add(new FeedSplice { At = next, Removed = end - next, Added = added.Count - placed });
            }

            next = end + 1;
            placed = added.Count;
        }
    }
}
