namespace K8sConsul.State.Limits;

/// <summary>
/// Counts the work and the memory of a transaction. The result of applying never depends on it. Trees report their own changes, so only
/// code that keeps something beside the tables, or loops without changing them, has to call it.
/// </summary>
internal sealed class ApplyMeter
{
    /// <summary>Copying and comparing so many bytes takes about as long as one change of a tree.</summary>
    public const int BytesPerStep = 512;

    /// <summary>So does visiting so many records.</summary>
    private const int VisitsPerStep = 16;

    /// <summary>More than any server has. It stands for a failure of release 2.3 that more memory does not prevent.</summary>
    public const long UnboundedBytes = 1L << 50;

    /// <summary>A key is built from texts of two bytes for each character, in a buffer that grows by doubling.</summary>
    private const int BytesPerKeyByte = 8;

    private const int GrowthStepBytes = 1024 * 1024;

    private long _nextGrowthBytes = GrowthStepBytes;
    private long _release23OnlyBytes;
    private long _visits;
    private int _longestKey;

    /// <summary>Called after each step. A <see cref="Rehearsal"/> throws from it to end a command that exceeds a limit.</summary>
    public Action? OnStep { get; set; }

    /// <inheritdoc cref="StateStore.OnGrowth"/>
    public Action? OnGrowth { get; set; }

    /// <summary>A step is one change of a tree, or other work of about that duration.</summary>
    public long Steps { get; private set; }

    /// <summary>All nodes and records that the trees were given, including those that later changes have turned into garbage.</summary>
    public long TreeBytes { get; private set; }

    /// <summary>What is held beside the trees until the transaction is published, and the buffers for its longest key.</summary>
    public long OtherBytes { get; private set; }

    /// <summary>What release 2.3 holds for the same changes. It frees no node until it publishes, and copies every list of rows.</summary>
    public long Release23Bytes => TreeBytes + OtherBytes + _release23OnlyBytes;

    /// <summary>The sum of <see cref="SupersededSize"/> over the records that were replaced or removed.</summary>
    public long SupersededBytes { get; private set; }

    public void Supersede(object record) => SupersededBytes += SupersededSize.Of(record);

    public void Step(long steps = 1)
    {
        Steps += steps;
        OnStep?.Invoke();
        if (TreeBytes + OtherBytes >= _nextGrowthBytes)
        {
            _nextGrowthBytes = TreeBytes + OtherBytes + GrowthStepBytes;
            OnGrowth?.Invoke();
        }
    }

    /// <summary>Counts records that a loop looks at without changing them.</summary>
    public void Visit(long records = 1)
    {
        _visits += records;
        if (_visits >= VisitsPerStep)
        {
            (long steps, _visits) = Math.DivRem(_visits, VisitsPerStep);
            Step(steps);
        }
    }

    public void ChangeTree(int keyLength, long createdBytes)
    {
        if (keyLength > _longestKey)
        {
            OtherBytes += (long)(keyLength - _longestKey) * BytesPerKeyByte;
            _longestKey = keyLength;
        }

        TreeBytes += createdBytes;
        Step(1 + (keyLength / BytesPerStep));
    }

    public void Hold(long bytes)
    {
        OtherBytes += bytes;
        OnStep?.Invoke();
    }

    public void HoldInRelease23(long bytes) => _release23OnlyBytes = Math.Min(_release23OnlyBytes + bytes, UnboundedBytes);
}
