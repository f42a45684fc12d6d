namespace K8sConsul.Api.Memory;

/// <summary>
/// How an agent divides its heap: 72 % for data, 7 % each for writes and reads in progress, and a reserve of 14 %. The shares are limits,
/// not reservations. If all are full at once, they add up to 119 % of the heap on a leader with two followers, and to 112 % on a client
/// agent with 256 MiB. Requests that wait in the queues of the shares raise these sums to 151 % and 121 %.
/// </summary>
/// <remarks>
/// <para>
/// Consensus uses the reserve for its log cache and its messages, and the garbage collector needs room to work. Of all requests, only
/// essential writes, the heads of requests and subscriptions get a part of it. The data stops at thresholds between 68 and 80 %, which
/// depend on what makes it grow, and requests and subscriptions may borrow what it leaves.
/// </para>
/// <para>
/// If all kinds of load fill the heap together, <see cref="MemoryPressure"/> frees it. A leader's sum is highest without data. A client's
/// is highest with full views, watches and cache, and falls with a higher limit, because the cache has a fixed size.
/// </para>
/// </remarks>
/// <param name="HeapBytes">The runtime's limit for the heap. In a container, that is three quarters of the container's limit.</param>
public readonly record struct MemoryShares(long HeapBytes)
{
    /// <summary>A write that adds at most this much may use the last part of the data's share.</summary>
    public const int SmallGrowthBytesMax = 16 * 1024;

    private const int DataPercent = 72;
    private const int LargeGrowthPercent = 68;
    private const int ConnectionPercent = 70;
    private const int RegistrationPercent = 74;
    private const int RepeatedRegistrationPercent = 75;
    private const int ReplacementPercent = 76;
    private const int GarbagePercent = 76;

    /// <summary>Above <see cref="ReplacementPercent"/>, so that a snapshot refuses no session. At 80, a small heap runs out.</summary>
    private const int EssentialGrowthPercent = 77;

    private const int EnlargementPercent = 79;
    private const int RestorePercent = 80;
    private const int ApplyPercent = 84;
    private const int RequestsPercent = 7;

    /// <summary>The data does not grow beyond this size.</summary>
    public long DataBytesMax => Percent(DataPercent);

    /// <summary>New connections of agents stop earlier than small writes, so that they leave room for registrations.</summary>
    public long DataBytesMaxForConnection => Percent(ConnectionPercent);

    /// <summary>Connections may always take this much, so that a full server can be reached, also to delete data.</summary>
    public long ConnectionBytesMin => HeapBytes / 16;

    /// <summary>Sessions, logins and locks keep applications running, so they may take the data up to this size.</summary>
    public long EssentialDataBytesMax => Percent(EssentialGrowthPercent);

    /// <summary>Records that exist, such as checks with their outputs, may grow in small steps until the data has this size.</summary>
    public long EnlargedDataBytesMax => Percent(EnlargementPercent);

    /// <summary>The limit for the data and the replaced values that a snapshot or a reader still uses.</summary>
    public long ReplacementBytesMax => Percent(ReplacementPercent);

    /// <summary>While the objects and the garbage together take more than this, large bodies wait for a collection.</summary>
    public long AllocatedBytesMax => Percent(GarbagePercent);

    /// <summary>The limit for the present state and a restored one together. Both exist only until the restore is committed.</summary>
    public long RestoreBytesMax => Percent(RestorePercent);

    /// <summary>At the start, saved services are restored up to <see cref="RestoreBytesMax"/>, and then their checks up to this.</summary>
    public long RestoredChecksBytesMax => Percent(ApplyPercent);

    /// <summary>The limit for each buffer of Raft: its cache, the entries being applied, and those on their way to one follower.</summary>
    public long RaftBufferBytesMax => HeapBytes / 32;

    /// <summary>The part of the reserve for the large bodies of check results, deregistrations, sessions and logins.</summary>
    public long EssentialWriteBytesMax => HeapBytes / 32;

    /// <summary>What the values of large JSON bodies may take together. It is the room between full data and a restore's limit.</summary>
    public long DecodingBytesMax => RestoreBytesMax - DataBytesMax;

    /// <summary>The part of the reserve for the responses that subscription streams are writing. Beyond it, they are small.</summary>
    public long SubscriptionSendBytesMax => HeapBytes / 64;

    /// <summary>What new subscriptions may add to a heap that seems full, until a collection has shown how much is garbage.</summary>
    public long UnconfirmedSubscriptionBytesMax => HeapBytes / 64;

    /// <summary>The part of a client agent's data for the records of its views. Their rendered responses get a quarter as much.</summary>
    public long ViewBytesMax => DataBytesMax / 3;

    /// <summary>The part of the data for earlier versions of keys, as their rules count them. Small ones take three times that.</summary>
    public long KeyHistoryBytesMax => DataBytesMax / 8;

    /// <summary>The part of the data for the requests in which proxies wait for changes of instances.</summary>
    public long ProxyWatchBytesMax => DataBytesMax / 3;

    /// <summary>The same for callers whose token is not that of a service. It is separate, so that they cannot starve proxies.</summary>
    public long OtherWatchBytesMax => HeapBytes / 64;

    /// <summary>The smallest heap in which a restore may need so many bytes.</summary>
    public static long HeapForRestore(long bytes) => ((bytes * 100) + RestorePercent - 1) / RestorePercent;

    /// <summary>The container limit from which the runtime derives a heap of this size.</summary>
    public static long ContainerForHeap(long heapBytes) => ((heapBytes * 4) + 2) / 3;

    /// <summary>Large writes stop earlier than small ones, so that a burst of them leaves room for registrations and small keys.</summary>
    public long DataBytesMaxFor(long growthBytes) => growthBytes <= SmallGrowthBytesMax ? DataBytesMax : Percent(LargeGrowthPercent);

    /// <summary>The same for an agent's own registrations. A server whose state is full still takes small ones.</summary>
    /// <param name="replaces">Whether its IDs are registered already. It may have grown, so it still stops before sessions do.</param>
    public long DataBytesMaxForRegistration(long growthBytes, bool replaces)
    {
        if (replaces)
        {
            return Percent(RepeatedRegistrationPercent);
        }

        return Percent(growthBytes <= SmallGrowthBytesMax ? RegistrationPercent : LargeGrowthPercent);
    }

    /// <summary>What applying one log entry may take for a moment. A full server keeps enough to delete any amount of data.</summary>
    /// <param name="usedBytes">What the data and the requests take.</param>
    public long EntryBytesMax(long usedBytes) => Math.Max(Percent(ApplyPercent) - usedBytes, HeapBytes / 16);

    /// <summary>What reads in progress may hold, and writes separately. Each may borrow a quarter of what the data leaves.</summary>
    public long RequestBytesMax(long dataBytes) => Percent(RequestsPercent) + (Math.Max(DataBytesMax - dataBytes, 0) / 4);

    /// <summary>What long URLs, headers and filters may hold: a part of the reserve, and an eighth of what the data leaves.</summary>
    public long HeadBytesMax(long dataBytes) => (HeapBytes / 24) + (Math.Max(DataBytesMax - dataBytes, 0) / 8);

    /// <summary>What a server may hold for subscriptions: a part of the reserve, and half of what the data leaves.</summary>
    public long SubscriptionBytesMax(long dataBytes) => (HeapBytes / 32) + (Math.Max(DataBytesMax - dataBytes, 0) / 2);

    private long Percent(int percent) => (long)((Int128)HeapBytes * percent / 100);
}
