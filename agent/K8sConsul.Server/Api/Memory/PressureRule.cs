namespace K8sConsul.Api.Memory;

/// <summary>What holds memory that can be given up, in the order in which it gives way.</summary>
public enum HolderKind
{
    Cache,

    /// <summary>A response that keeps a version of the state alive, of which much has been replaced or deleted since.</summary>
    OldVersion,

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
    /// <summary>A write would be refused. Only holders that are known to keep much data alive give way for it.</summary>
    Write,

    /// <summary>The heap is nearly full after a full collection. Every holder gives way in turn, whatever it is thought to keep.</summary>
    Heap,
}

/// <summary>Decides what gives way when memory is short.</summary>
internal static class PressureRule
{
    /// <summary>Holders give way above this. It is more than the data may take, and leaves the garbage collector room to work.</summary>
    private const int PressurePercent = 82;

    /// <summary>Above this, work that allocates much waits until the heap has been measured and holders have given way.</summary>
    private const int CriticalPercent = 86;

    /// <summary>If so much remains after all holders have given way, new requests that would hold memory are refused.</summary>
    private const int RefusalPercent = 90;

    /// <summary>If the data alone is above <see cref="PressurePercent"/>, holders may take this much beside it.</summary>
    private const int LeewayPercent = 4;

    /// <summary>Blocking queries keep this much against writes, so that a full server does not end its watchers again and again.</summary>
    private const int WaitingPercent = 6;

    /// <summary>The use of the heap above which holders give way.</summary>
    /// <param name="floorBytes">What remained when they last had all given way. Zero if that has not happened.</param>
    public static long Threshold(long heapBytes, long floorBytes) =>
        Math.Clamp(floorBytes + Percent(heapBytes, LeewayPercent), Percent(heapBytes, PressurePercent), RefusalThreshold(heapBytes));

    /// <summary>The use of the heap above which work waits.</summary>
    /// <remarks>It is never below <see cref="Threshold"/>, because work would wait again and again while nothing gives way.</remarks>
    public static long CriticalThreshold(long heapBytes, long floorBytes) =>
        Math.Max(Percent(heapBytes, CriticalPercent), Threshold(heapBytes, floorBytes));

    /// <summary>The use of the heap down to which holders give way.</summary>
    /// <param name="wantedBytes">The most that a waiting piece of work will allocate.</param>
    public static long Target(long heapBytes, long floorBytes, long wantedBytes) =>
        Math.Min(Threshold(heapBytes, floorBytes), CriticalThreshold(heapBytes, floorBytes) - wantedBytes);

    /// <summary>The use of the heap above which new requests are refused, once no holder is left.</summary>
    public static long RefusalThreshold(long heapBytes) => Percent(heapBytes, RefusalPercent);

    /// <summary>Whether freeing so much is worth ending a response for a write, or dropping a cache.</summary>
    public static bool IsMuch(long bytes, long heapBytes) => bytes >= Percent(heapBytes, 1);

    /// <summary>
    /// Chooses the holders of one round, after which the heap is measured again: the larger half of the first kind that has any. So few
    /// rounds end any number of holders, and at most half of those that are ended could have stayed.
    /// </summary>
    /// <param name="holders">The oldest comes first. Of equal holders, it gives way first.</param>
    /// <returns>Their kind and their positions. No position if nothing is left to give way.</returns>
    public static (HolderKind Kind, int[] Chosen) Choose(IReadOnlyList<HolderState> holders, Shortage shortage, long heapBytes)
    {
        foreach (HolderKind kind in Enum.GetValues<HolderKind>())
        {
            int[] candidates =
            [
                .. Enumerable.Range(0, holders.Count)
                    .Where(position => KindOf(holders[position], heapBytes) == kind)
                    .OrderByDescending(position => holders[position].Bytes),
            ];
            long bytes = candidates.Sum(position => holders[position].Bytes);
            if (candidates.Length > 0 && (shortage == Shortage.Heap || GivesWayToWrite(kind, bytes, heapBytes)))
            {
                return (kind, candidates[..((candidates.Length + 1) / 2)]);
            }
        }

        return (default, []);
    }

    /// <returns>Null for a small cache. It stays registered and fills again, so it would keep all others from having their turn.</returns>
    private static HolderKind? KindOf(HolderState holder, long heapBytes) => (holder.Kind, IsMuch(holder.Bytes, heapBytes)) switch
    {
        (HolderKind.Cache, false) => null,
        (HolderKind.Transfer, true) => HolderKind.OldVersion,
        _ => holder.Kind,
    };

    /// <param name="bytes">What all holders of the kind keep.</param>
    private static bool GivesWayToWrite(HolderKind kind, long bytes, long heapBytes) => kind switch
    {
        HolderKind.Cache or HolderKind.OldVersion => true,
        HolderKind.BlockingQuery => bytes > Percent(heapBytes, WaitingPercent),
        _ => false,
    };

    private static long Percent(long heapBytes, int percent) => heapBytes / 100 * percent;
}

/// <summary>One holder, as <see cref="PressureRule"/> sees it.</summary>
/// <param name="Bytes">An estimate of what a cache can drop, a query holds, or a response keeps alive of superseded data.</param>
internal readonly record struct HolderState(HolderKind Kind, long Bytes);
