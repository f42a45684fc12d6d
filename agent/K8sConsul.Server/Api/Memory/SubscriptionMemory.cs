using System.Threading.Channels;

namespace K8sConsul.Api.Memory;

/// <summary>
/// The memory that a server holds for the subscriptions of client agents. It is not counted as data, and gives way as the data grows.
/// Any thread may call it.
/// </summary>
public sealed class SubscriptionMemory
{
    /// <summary>A response while it is written: encoded, and in the buffer of its connection.</summary>
    private const int SendBytes = 64 * 1024;

    private readonly MemoryShares _shares;
    private readonly DataGauge _data;

    /// <summary>Has an item for each large response that is being written. Further writers wait, in their order.</summary>
    private readonly Channel<bool> _sends;
    private long _heldBytes;

    internal SubscriptionMemory(MemoryShares shares, DataGauge data)
    {
        _shares = shares;
        _data = data;
        _sends = Channel.CreateBounded<bool>((int)Math.Clamp(shares.SubscriptionSendBytesMax / SendBytes, 1, int.MaxValue));
    }

    /// <summary>Called for each subscription that is refused or ended for lack of memory.</summary>
    public Action? OnRefused { get; set; }

    public long UsedBytes => HeldBytes + ((long)_sends.Reader.Count * SendBytes);

    public long CapacityBytes => _shares.SubscriptionBytesMax(_data.Bytes) + _shares.SubscriptionSendBytesMax;

    private long HeldBytes => Volatile.Read(ref _heldBytes);

    /// <summary>Counts memory that is taken, or with a negative number, given back.</summary>
    public void Count(long bytes) => Interlocked.Add(ref _heldBytes, bytes);

    /// <summary>Large feeds stop at three quarters of the share, so that they leave room for the names that DNS asks for.</summary>
    public bool HasRoomFor(long bytes)
    {
        long needed = bytes <= MemoryBudget.SmallBytesMax ? HeldBytes + bytes : (HeldBytes + bytes) / 3 * 4;
        return needed <= _shares.SubscriptionBytesMax(_data.Refresh())
            || (_data.Confirm() is { } dataBytes && needed <= _shares.SubscriptionBytesMax(dataBytes));
    }

    /// <summary>How much must be given back. Garbage looks like data, so this is zero until a full collection has confirmed it.</summary>
    public long FindExcessBytes() => HeldBytes > _shares.SubscriptionBytesMax(_data.Refresh()) && _data.Confirm() is { } dataBytes
        ? Math.Max(HeldBytes - _shares.SubscriptionBytesMax(dataBytes), 0)
        : 0;

    /// <summary>Waits for the memory to write one large response. Call <see cref="EndSend"/> afterwards.</summary>
    public ValueTask BeginSendAsync(CancellationToken cancellationToken) => _sends.Writer.WriteAsync(true, cancellationToken);

    public void EndSend() => _sends.Reader.TryRead(out _);
}
