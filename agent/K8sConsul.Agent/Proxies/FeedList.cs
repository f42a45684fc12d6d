using System.Buffers;
using System.Runtime.InteropServices;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Proxies;

/// <summary>A long list of a <see cref="ProxyFeed"/>. Changing, hashing and comparing it encodes nothing. Immutable.</summary>
/// <param name="items">In the order of their keys.</param>
internal sealed class FeedList(List<FeedItem> items)
{
    /// <summary>Odd, so that no item's digest is shifted out of the result.</summary>
    private static readonly UInt128 _multiplier = new(0x9e3779b97f4a7c15, 0xf39cc0605cedc835);

    public static FeedList Empty { get; } = new([]);

    public int Count => items.Count;

    public IEnumerable<FeedItem> All => items;

    private ReadOnlySpan<FeedItem> Items => CollectionsMarshal.AsSpan(items);

    /// <summary>Combines the digests of the items, in their order.</summary>
    public UInt128 Digest()
    {
        UInt128 digest = UInt128.Zero;
        foreach (FeedItem item in Items)
        {
            digest = unchecked((digest * _multiplier) + item.Digest);
        }

        return digest;
    }

    /// <param name="changes">In the order of their keys. Each replaces the item with its key, or removes it if it has none itself.</param>
    public FeedList With(IReadOnlyList<(string Key, FeedItem? Item)> changes)
    {
        if (changes.Count == 0)
        {
            return this;
        }

        var changed = new List<FeedItem>(Count + changes.Count);
        ReadOnlySpan<FeedItem> rest = Items;
        foreach ((string key, FeedItem? item) in changes)
        {
            int found = Find(rest, key);
            changed.AddRange(rest[..(found < 0 ? ~found : found)]);
            rest = rest[(found < 0 ? ~found : found + 1)..];
            if (item is not null)
            {
                changed.Add(item);
            }
        }

        changed.AddRange(rest);
        return new FeedList(changed);
    }

    /// <summary>What turns <paramref name="earlier"/> into this list.</summary>
    public (IReadOnlyList<FeedSplice> Splices, FeedList Added) ChangesSince(FeedList earlier)
    {
        List<FeedSplice> splices = [];
        List<FeedItem> added = [];
        ReadOnlySpan<FeedItem> before = earlier.Items;
        ReadOnlySpan<FeedItem> after = Items;
        while (!before.IsEmpty || !after.IsEmpty)
        {
            if (StartAlike(before, after))
            {
                before = before[1..];
                after = after[1..];
                continue;
            }

            int at = earlier.Count - before.Length;
            int addedBefore = added.Count;
            while ((!before.IsEmpty || !after.IsEmpty) && !StartAlike(before, after))
            {
                int order = CompareStarts(before, after);
                if (order <= 0)
                {
                    before = before[1..];
                }

                if (order >= 0)
                {
                    added.Add(after[0]);
                    after = after[1..];
                }
            }

            splices.Add(new FeedSplice { At = at, Removed = earlier.Count - before.Length - at, Added = added.Count - addedBefore });
        }

        return (splices, new FeedList(added));
    }

    /// <summary>In a response, the items beyond the first piece are copied only while it is sent.</summary>
    public void Write(GoJsonWriter json)
    {
        json.BeginArray();
        json.Items(items.Index(), static (writer, next) =>
        {
            writer.Output.Write(next.Index == 0 ? ""u8 : ","u8);
            writer.Output.Write<byte>(next.Item.ToJson());
        });
        json.EndArray();
    }

    /// <returns>The position, or the complement of the position at which the key belongs.</returns>
    private static int Find(ReadOnlySpan<FeedItem> sorted, string key) => sorted.BinarySearch(new KeyOrder(key));

    private static bool StartAlike(ReadOnlySpan<FeedItem> left, ReadOnlySpan<FeedItem> right) =>
        !left.IsEmpty && !right.IsEmpty && (ReferenceEquals(left[0], right[0]) || left[0].Digest == right[0].Digest);

    /// <summary>The end of a list comes after every key.</summary>
    private static int CompareStarts(ReadOnlySpan<FeedItem> left, ReadOnlySpan<FeedItem> right) =>
        left.IsEmpty || right.IsEmpty ? right.Length - left.Length : string.CompareOrdinal(left[0].Key, right[0].Key);

    private readonly struct KeyOrder(string key) : IComparable<FeedItem>
    {
        public int CompareTo(FeedItem? other) => string.CompareOrdinal(key, other?.Key);
    }
}
