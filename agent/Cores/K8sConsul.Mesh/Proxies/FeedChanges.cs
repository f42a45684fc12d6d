namespace K8sConsul.Mesh;

/// <summary>
/// Says that the long lists of a <see cref="ProxyFeed"/> have only the items that are new, and where these go in an earlier feed. All
/// other members are complete.
/// </summary>
[MeshRecord]
public sealed partial record FeedChanges
{
    /// <summary>The <see cref="ProxyFeed.Hash"/> of the earlier feed.</summary>
    public string Since { get; init; } = string.Empty;

    /// <summary>For <see cref="ProxyFeed.Upstreams"/>, in ascending order.</summary>
    public IReadOnlyList<FeedSplice> Upstreams { get; init; } = [];

    /// <summary>For <see cref="FeedMeshGateway.Services"/>, in ascending order.</summary>
    public IReadOnlyList<FeedSplice> GatewayServices { get; init; } = [];

    /// <summary>Makes the whole feed. Unchanged items and lists are the same objects as in <paramref name="known"/>.</summary>
    /// <param name="known">The whole feed whose hash the request stated, as the agent sent it.</param>
    /// <param name="response">It is returned as it is if it is a whole feed.</param>
    /// <exception cref="MeshFormatException">The changes do not fit <paramref name="known"/>.</exception>
    public static ProxyFeed Apply(ProxyFeed? known, ProxyFeed response)
    {
        if (response.Changes is not { } changes)
        {
            return response;
        }

        if (known is null || known.Hash != changes.Since)
        {
            throw new MeshFormatException("the changes are those of another feed");
        }

        ProxyFeed whole = response with { Changes = null, Upstreams = Splice(known.Upstreams, changes.Upstreams, response.Upstreams) };
        if (response.MeshGateway is not { } gateway)
        {
            return whole;
        }

        IReadOnlyList<FeedGatewayService> services = Splice(known.MeshGateway?.Services ?? [], changes.GatewayServices, gateway.Services);
        return whole with { MeshGateway = gateway with { Services = services } };
    }

    /// <summary>Makes one of the whole lists, for a reader that keeps its items in another form.</summary>
    /// <exception cref="MeshFormatException">The splices do not fit the two lists.</exception>
    public static IReadOnlyList<T> Splice<T>(IReadOnlyList<T> earlier, IReadOnlyList<FeedSplice> splices, IReadOnlyList<T> added)
    {
        if (splices.Count == 0 && added.Count == 0)
        {
            return earlier;
        }

        var items = new List<T>(earlier.Count + added.Count);
        int nextEarlier = 0;
        int nextAdded = 0;
        foreach (FeedSplice splice in splices)
        {
            bool fitsEarlier = splice.At >= nextEarlier && splice.Removed >= 0 && (long)splice.At + splice.Removed <= earlier.Count;
            if (!fitsEarlier || splice.Added < 0 || splice.Added > added.Count - nextAdded)
            {
                throw new MeshFormatException("a change is outside of its list");
            }

            items.AddRange(earlier.Take(nextEarlier..splice.At));
            items.AddRange(added.Skip(nextAdded).Take(splice.Added));
            nextEarlier = splice.At + splice.Removed;
            nextAdded += splice.Added;
        }

        if (nextAdded != added.Count)
        {
            throw new MeshFormatException("the changes do not place all new items");
        }

        items.AddRange(earlier.Skip(nextEarlier));
        return items;
    }
}

/// <summary>Replaces a run of items in a list of the earlier feed with the next items of the response's list.</summary>
[MeshRecord]
public sealed partial record FeedSplice
{
    /// <summary>The position in the earlier list.</summary>
    public int At { get; init; }

    public int Removed { get; init; }

    public int Added { get; init; }
}
