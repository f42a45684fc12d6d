namespace K8sConsul.Api.Memory;

/// <summary>What became of a <see cref="MemoryClaim"/>.</summary>
internal enum ClaimState
{
    /// <summary>It is not in the account: it is new, or was released.</summary>
    None,
    Granted,
    Waiting,

    /// <summary>It does not fit now, and too much is waiting already.</summary>
    Busy,

    /// <summary>It would not fit even if the account were empty.</summary>
    TooLarge,
}

/// <summary>The memory that one request asks for.</summary>
/// <param name="heldBytes">What the request already holds, and keeps while it waits.</param>
internal class MemoryClaim(long bytes, long heldBytes)
{
    public long Bytes { get; set; } = bytes;

    public long HeldBytes { get; } = heldBytes;

    /// <summary>Maps the capacity to the sum of granted claims up to which this one is granted. Null for the capacity itself.</summary>
    public Func<long, long>? Limit { get; init; }

    public ClaimState State { get; set; }

    /// <summary>Its place in the queue while it waits.</summary>
    public LinkedListNode<MemoryClaim>? Place { get; set; }

    public long LimitOf(long capacity) => Limit?.Invoke(capacity) ?? capacity;
}

/// <summary>
/// Counts the bytes that requests of one kind hold, and queues those that do not fit. It has no clock and no lock. The capacity is an
/// argument, because it follows the size of the data.
/// </summary>
/// <remarks>A claim that fits passes larger ones that wait, so that one large response does not delay all others.</remarks>
internal sealed class MemoryAccount
{
    private readonly LinkedList<MemoryClaim> _queue = [];

    /// <summary>The sum of the granted claims. Only <see cref="Force"/> and a claim's own limit take it above the capacity.</summary>
    public long GrantedBytes { get; private set; }

    /// <summary>What the waiting claims hold. No claim is queued that would take it above half of the capacity.</summary>
    public long WaitingBytes { get; private set; }

    public bool HasWaiters => _queue.Count > 0;

    public ClaimState Request(MemoryClaim claim, long capacity)
    {
        long limit = claim.LimitOf(capacity);
        if (claim.Bytes > limit)
        {
            claim.State = ClaimState.TooLarge;
        }
        else if (GrantedBytes + claim.Bytes <= limit)
        {
            Grant(claim);
        }
        else if (WaitingBytes + claim.HeldBytes <= Math.Min(limit, capacity) / 2)
        {
            claim.State = ClaimState.Waiting;
            claim.Place = _queue.AddLast(claim);
            WaitingBytes += claim.HeldBytes;
        }
        else
        {
            claim.State = ClaimState.Busy;
        }

        return claim.State;
    }

    /// <summary>Grants a claim, or raises it, whatever the capacity. It is for memory that is in use already.</summary>
    public void Force(MemoryClaim claim, long bytes)
    {
        Release(claim);
        claim.Bytes = bytes;
        Grant(claim);
    }

    /// <summary>Takes a claim out of the account, whether it was granted or is waiting. A second call does nothing.</summary>
    public void Release(MemoryClaim claim)
    {
        if (claim.State == ClaimState.Granted)
        {
            GrantedBytes -= claim.Bytes;
        }
        else if (claim.Place is { } place)
        {
            _queue.Remove(place);
            claim.Place = null;
            WaitingBytes -= claim.HeldBytes;
        }

        claim.State = ClaimState.None;
    }

    /// <summary>Grants the waiting claims that fit, the oldest first.</summary>
    public void GrantWaiting(long capacity, Action<MemoryClaim> onGranted)
    {
        LinkedListNode<MemoryClaim>? next = _queue.First;
        while (next is { Value: var claim })
        {
            next = next.Next;
            if (GrantedBytes + claim.Bytes <= claim.LimitOf(capacity))
            {
                Release(claim);
                Grant(claim);
                onGranted(claim);
            }
        }
    }

    private void Grant(MemoryClaim claim)
    {
        claim.State = ClaimState.Granted;
        GrantedBytes += claim.Bytes;
    }
}
