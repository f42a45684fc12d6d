namespace K8sConsul.State;

/// <summary>A part of the journal, in log order. The writer only appends, and readers may read meanwhile.</summary>
internal sealed class KvJournalChunk
{
    private const int Capacity = 512;

    /// <summary>A change's place in the array, and the header of its name.</summary>
    public const int ChangeBytes = 40;

    private readonly (ulong Index, string Name)[] _changes = new (ulong, string)[Capacity];
    private volatile int _count;

    /// <summary>Never empty once a reader can see the chunk.</summary>
    public ReadOnlySpan<(ulong Index, string Name)> Changes => _changes.AsSpan(0, _count);

    public ulong LastIndex => Changes[^1].Index;

    public bool IsFull => _count == Capacity;

    /// <summary>An upper bound, because the name of a key that still exists takes no memory of its own.</summary>
    public long Bytes { get; private set; }

    /// <summary>When its last change was published; null until then.</summary>
    public TimeSpan? PublishedAt { get; set; }

    /// <returns>By how many bytes the chunk has grown.</returns>
    public long Append(ulong index, string name)
    {
        int count = _count;
        _changes[count] = (index, name);
        _count = count + 1;

        long bytes = ChangeBytes + ((long)sizeof(char) * name.Length);
        Bytes += bytes;
        PublishedAt = null;
        return bytes;
    }
}
