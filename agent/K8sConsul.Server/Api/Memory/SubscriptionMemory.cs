namespace K8sConsul.Api.Memory;

/// <summary>
/// The memory that a server holds for the subscriptions of client agents. It is not counted as data, and gives way as the data grows.
/// Any thread may call it.
/// </summary>
public sealed class SubscriptionMemory
{
    private readonly IHeap _heap;
    private readonly DataGauge _data;
    private long _heldBytes;
    private long _sendingBytes;

    /// <summary>What <see cref="TryAdmitUnconfirmed"/> has admitted since the heap was last seen to have room.</summary>
    private long _unconfirmedBytes;
    private int _restores;

    internal SubscriptionMemory(IHeap heap, DataGauge data)
    {
        _heap = heap;
        _data = data;
    }

    /// <summary>Called for each subscription that is refused or ended for lack of memory.</summary>
    public Action? OnRefused { get; set; }

    /// <summary>Gives back <see cref="FindExcessBytes"/> before it returns.</summary>
    public Action? OnRestoreBegun { get; set; }

    public long UsedBytes => HeldBytes + Volatile.Read(ref _sendingBytes);

    public long CapacityBytes => HeldBytesMax(_data.Bytes) + Shares.SubscriptionSendBytesMax;

    /// <summary>Otherwise streams send small responses. They never wait for memory, because that would delay a revocation.</summary>
    public bool HasRoomForLargeResponses => Volatile.Read(ref _sendingBytes) < Shares.SubscriptionSendBytesMax;

    private MemoryShares Shares => new(_heap.LimitBytes);

    private long HeldBytes => Volatile.Read(ref _heldBytes);

    private bool IsRestoring => Volatile.Read(ref _restores) > 0;

    /// <summary>Counts memory that is taken, or with a negative number, given back.</summary>
    public void Count(long bytes) => Interlocked.Add(ref _heldBytes, bytes);

    /// <summary>The same for responses that are being written.</summary>
    public void CountSending(long bytes) => Interlocked.Add(ref _sendingBytes, bytes);

    /// <summary>Large feeds stop at three quarters of the share, so that they leave room for the names that DNS asks for.</summary>
    public bool HasRoomFor(long bytes)
    {
        long held = HeldBytes + bytes;
        long needed = bytes <= MemoryBudget.SmallBytesMax ? held : held / 3 * 4;
        long measured = Measure();
        if (needed <= HeldBytesMax(measured))
        {
            return true;
        }

        // The limit does not depend on the data then. A collection would count both states, and its result would outlast the restore.
        if (IsRestoring)
        {
            return false;
        }

        // Garbage looks like data. So the last full collection decides, for as long as the heap has room even if there is no garbage.
        _data.Confirm();
        return needed <= HeldBytesMax(_data.ConfirmedBytes) && (measured + held <= Shares.RestoreBytesMax || TryAdmitUnconfirmed(bytes));
    }

    /// <summary>How much must be given back. Garbage looks like data, so growth counts once a full collection has confirmed it.</summary>
    public long FindExcessBytes()
    {
        long? dataBytes = Measure();
        if (!IsRestoring && HeldBytes > HeldBytesMax(dataBytes.Value))
        {
            dataBytes = _data.Confirm();
        }

        return dataBytes is { } known ? Math.Max(HeldBytes - HeldBytesMax(known), 0) : 0;
    }

    /// <summary>
    /// Call it before a second state is built, which may take all the room of the data. Until <see cref="EndRestore"/>, subscriptions
    /// keep only their part of the reserve.
    /// </summary>
    public void BeginRestore()
    {
        if (Interlocked.Increment(ref _restores) == 1)
        {
            OnRestoreBegun?.Invoke();
        }
    }

    public void EndRestore() => Interlocked.Decrement(ref _restores);

    /// <returns>The size of the data, with its garbage.</returns>
    private long Measure()
    {
        long measured = _data.Refresh();
        if (measured + HeldBytes <= Shares.DataBytesMax)
        {
            Volatile.Write(ref _unconfirmedBytes, 0);
        }

        return measured;
    }

    /// <summary>On a busy machine, garbage can fill the heap before a collection has ended. A little is admitted meanwhile.</summary>
    private bool TryAdmitUnconfirmed(long bytes)
    {
        if (Interlocked.Add(ref _unconfirmedBytes, bytes) <= Shares.UnconfirmedSubscriptionBytesMax)
        {
            return true;
        }

        Interlocked.Add(ref _unconfirmedBytes, -bytes);
        return false;
    }

    private long HeldBytesMax(long dataBytes) => Shares.SubscriptionBytesMax(IsRestoring ? Shares.DataBytesMax : dataBytes);
}
