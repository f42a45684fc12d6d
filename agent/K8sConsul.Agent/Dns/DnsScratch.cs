using K8sConsul.Dns;

namespace K8sConsul.Agent.Dns;

/// <summary>What answering one query needs room for, kept from query to query. Belongs to one query at a time.</summary>
internal sealed class DnsScratch(ulong seed)
{
    private int[] _order = new int[32];
    private int[] _ascending = [.. Enumerable.Range(0, 32)];
    private SmallRandom _random = new(seed);

    public DnsResponse Response { get; } = new();

    /// <summary>Room to try the lengths of cut replies in; see <see cref="ResponseTrimmer"/>.</summary>
    public byte[] Trial { get; } = new byte[DnsLimits.PointerOffsetEnd];

    /// <summary>The numbers 0 to <paramref name="count"/> - 1. Valid until the next call.</summary>
    public Span<int> Order(int count)
    {
        if (count > _order.Length)
        {
            _order = new int[Math.Max(count, _order.Length * 2)];
            _ascending = [.. Enumerable.Range(0, _order.Length)];
        }

        Span<int> order = _order.AsSpan(0, count);
        _ascending.AsSpan(0, count).CopyTo(order);
        return order;
    }

    /// <summary>One step of Fisher-Yates: moves a random element to the front. A reply pays only for the records that it takes.</summary>
    public void DrawFirst(Span<int> remaining)
    {
        int other = _random.Next(remaining.Length);
        (remaining[0], remaining[other]) = (remaining[other], remaining[0]);
    }
}
