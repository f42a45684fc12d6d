namespace K8sConsul.Raft;

/// <summary>The lease, published so that readers need not wait for a round.</summary>
public sealed partial class RaftLoop
{
    private const long NoLease = long.MinValue;

    /// <summary>Published before any message that tells it to others has left.</summary>
    private ulong _committed;

    /// <summary>Until then no other server can lead.</summary>
    private long _leaseEnd = NoLease;

    /// <summary>The term that <see cref="_leaseEnd"/> belongs to. It is written first, and read last.</summary>
    private ulong _leaseTerm;

    /// <summary>The commit index that other servers may have heard from this one. Any thread may read it.</summary>
    public LogIndex Committed => new(Volatile.Read(ref _committed));

    /// <summary>
    /// Whether this server leads under a lease that still runs, and has applied an entry of its own term. Then its state, once it holds
    /// <paramref name="index"/>, holds everything that was acknowledged or read anywhere before the call. Any thread may call it.
    /// </summary>
    /// <param name="applied">The term of the last entry that readers can see.</param>
    /// <param name="index">The commit index. A follower may have applied that far, and shown it, before this server has.</param>
    public bool HoldsLease(Term applied, out LogIndex index)
    {
        index = Committed;
        long end = Volatile.Read(ref _leaseEnd);
        return end != NoLease && applied.Value == Volatile.Read(ref _leaseTerm) && shell.Now < end;
    }

    private void PublishLease()
    {
        long left = _node.LeaseTicksLeft();
        if (left == 0)
        {
            Volatile.Write(ref _leaseEnd, NoLease);
            return;
        }

        Volatile.Write(ref _leaseTerm, _node.Term.Value);
        Volatile.Write(ref _leaseEnd, TimeOf(Ticks + Math.Min(left, int.MaxValue)));
    }
}
