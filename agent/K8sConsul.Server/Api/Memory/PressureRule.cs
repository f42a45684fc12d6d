namespace K8sConsul.Api.Memory;

/// <summary>What holds memory that can be given up, in the order in which it gives way.</summary>
public enum HolderKind
{
    Cache,

    /// <summary>A response that keeps a version of the state alive, of which much has been replaced or deleted since.</summary>
    OldVersion,

    /// <summary>An HTTP connection that waits for its next request.</summary>
    IdleConnection,

    /// <summary>Any other large response that is being sent or waits for its turn, and a large request body that is arriving.</summary>
    Transfer,

    /// <summary>A blocking query that waits for a change.</summary>
    BlockingQuery,

    /// <summary>The same for keys. It holds little, and a program whose watch of a lock fails may give up the lock.</summary>
    KeyWatch,
}

/// <summary>Why memory is wanted back.</summary>
public enum Shortage
{
    /// <summary>A write would be refused. Only heavy holders give way for it: those that are known to keep much memory.</summary>
    Write,

    /// <summary>The heap is well filled after a full collection. Only heavy holders give way.</summary>
    Tight,

    /// <summary>The heap is nearly full. Every holder gives way in turn, whatever it is thought to keep.</summary>
    Heap,

    /// <summary>The heap is so full that there is no time for several rounds.</summary>
    Critical,
}

/// <summary>Decides when memory is short, and what gives way then.</summary>
/// <remarks>
/// The runtime needs about a tenth of a small heap for itself, and more while many objects above 85 kB are replaced: a heap of 192 MiB
/// has run out with 81 % of live objects. Raft's buffers also go on filling while holders give way.
/// </remarks>
/// <param name="HeapBytes">The limit at which allocations fail.</param>
/// <param name="FloorBytes">What remained when all holders had last given way. Zero if that has not happened.</param>
internal readonly record struct PressureRule(long HeapBytes, long FloorBytes = 0)
{
    /// <summary>Caches, blocking queries and idle connections may each keep this much, because a full server always has some.</summary>
    private const int HeavyPercent = 6;

    /// <summary>If the data alone is above the <see cref="Threshold"/>, holders may take this much beside it.</summary>
    private const int LeewayPercent = 4;

    public const int KindCount = (int)HolderKind.KeyWatch + 1;

    /// <summary>Above this, with the garbage, the heap is measured if there are heavy holders.</summary>
    public long TightThreshold => Percent(77);

    /// <summary>Heavy holders then give way down to this. The gap keeps the next measurement from following at once.</summary>
    public long TightTarget => Percent(70);

    /// <summary>Above this, all holders give way. It is more than the data may take.</summary>
    public long Threshold => Math.Clamp(FloorBytes + Percent(LeewayPercent), Percent(82), RefusalThreshold);

    /// <summary>Above this, work that allocates much waits until the heap has been measured and holders have given way.</summary>
    /// <remarks>It is never below <see cref="Threshold"/>, because work would wait again and again while nothing gives way.</remarks>
    public long CriticalThreshold => Math.Max(Percent(84), Threshold);

    /// <summary>If so much remains after all holders have given way, new requests that would hold memory are refused.</summary>
    public long RefusalThreshold => Percent(90);

    /// <param name="wantedBytes">The most that a waiting piece of work will allocate.</param>
    /// <returns>Null if there is room.</returns>
    public Shortage? Judge(long liveBytes, long wantedBytes)
    {
        if (liveBytes + wantedBytes > CriticalThreshold)
        {
            return Shortage.Critical;
        }

        if (liveBytes > Threshold)
        {
            return Shortage.Heap;
        }

        return liveBytes + wantedBytes > TightTarget ? Shortage.Tight : null;
    }

    /// <summary>How many new requests may wait while holders give way. The watches of keys are refused last.</summary>
    public long NewcomersMax(HolderKind kind) => Percent(kind == HolderKind.KeyWatch ? 4 : 2) / HeadMemory.FreeBytes;

    /// <summary>Whether freeing so much is worth ending a response for a write, or dropping a cache.</summary>
    public bool IsMuch(long bytes) => bytes >= Percent(1);

    /// <summary>Adds a holder to the sum of the kind as which it would give way.</summary>
    public void AddTo(Span<long> bytesByKind, HolderState holder)
    {
        if (KindOf(holder) is { } kind)
        {
            bytesByKind[(int)kind] += holder.Bytes;
        }
    }

    /// <summary>Whether a measurement above <see cref="TightThreshold"/> is worth its cost.</summary>
    public bool HasHeavyHolders(ReadOnlySpan<long> bytesByKind) =>
        bytesByKind[(int)HolderKind.OldVersion] > 0
        || IsHeavy(bytesByKind[(int)HolderKind.Cache])
        || IsHeavy(bytesByKind[(int)HolderKind.IdleConnection])
        || IsHeavy(bytesByKind[(int)HolderKind.BlockingQuery]);

    /// <summary>
    /// Chooses the holders of one round, after which the heap is measured again: the larger half of the first kind that has any. So few
    /// rounds end any number of holders, and at most half of those that are ended could have stayed. In a critical shortage, it goes on
    /// through the kinds until the estimates cover what is missing.
    /// </summary>
    /// <param name="holders">The oldest comes first. Of equal holders, it gives way first.</param>
    /// <param name="usedBytes">What is alive or wanted. It matters only in a critical shortage.</param>
    /// <returns>Their positions by kind. Empty if nothing is left to give way.</returns>
    public List<(HolderKind Kind, int[] Positions)> Choose(IReadOnlyList<HolderState> holders, Shortage shortage, long usedBytes = 0)
    {
        List<(HolderKind, int[])> chosen = [];
        long missingBytes = shortage == Shortage.Critical ? usedBytes - TightThreshold : 0;
        foreach (HolderKind kind in Enum.GetValues<HolderKind>())
        {
            int[] candidates = Candidates(holders, kind, shortage);
            int count = chosen.Count == 0 ? (candidates.Length + 1) / 2 : 0;
            missingBytes -= candidates[..count].Sum(position => holders[position].Bytes);

            // Watches of keys are never ended on an estimate.
            for (; missingBytes > 0 && count < candidates.Length && kind != HolderKind.KeyWatch; count++)
            {
                missingBytes -= holders[candidates[count]].Bytes;
            }

            if (count > 0)
            {
                chosen.Add((kind, candidates[..count]));
            }

            if (chosen.Count > 0 && missingBytes <= 0)
            {
                break;
            }
        }

        return chosen;
    }

    /// <returns>The largest comes first.</returns>
    private int[] Candidates(IReadOnlyList<HolderState> holders, HolderKind kind, Shortage shortage)
    {
        List<int> positions = [];
        long bytes = 0;
        for (int position = 0; position < holders.Count; position++)
        {
            if (KindOf(holders[position]) == kind)
            {
                positions.Add(position);
                bytes += holders[position].Bytes;
            }
        }

        bool givesWay = kind switch
        {
            HolderKind.Cache or HolderKind.OldVersion => true,

            // New connections keep arriving, so a few would keep all later kinds from having their turn.
            HolderKind.IdleConnection => shortage >= Shortage.Heap ? IsMuch(bytes) : IsHeavy(bytes),
            HolderKind.BlockingQuery => shortage >= Shortage.Heap || IsHeavy(bytes),
            _ => shortage >= Shortage.Heap,
        };
        return givesWay ? [.. positions.OrderBy(position => (-holders[position].Bytes, holders[position].Since))] : [];
    }

    /// <returns>Null for a busy connection, and for a small cache, which fills again and would always come first.</returns>
    private HolderKind? KindOf(HolderState holder) => (holder.Kind, IsMuch(holder.Bytes)) switch
    {
        (HolderKind.Cache, false) => null,
        (HolderKind.IdleConnection, _) when holder.Bytes == 0 => null,
        (HolderKind.Transfer, true) => HolderKind.OldVersion,
        _ => holder.Kind,
    };

    private bool IsHeavy(long bytes) => bytes > Percent(HeavyPercent);

    private long Percent(int percent) => HeapBytes / 100 * percent;
}

/// <summary>One holder, as <see cref="PressureRule"/> sees it.</summary>
/// <param name="Bytes">An estimate of what a cache can drop, a query holds, or a response keeps alive of superseded data.</param>
/// <param name="Since">Of holders of equal size, the one with the lowest value gives way first.</param>
internal readonly record struct HolderState(HolderKind Kind, long Bytes, long Since = 0);
