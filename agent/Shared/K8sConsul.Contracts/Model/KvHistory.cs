namespace K8sConsul.Contracts.Model;

/// <summary>One page of versions, the newest first.</summary>
public sealed class KvHistoryPage
{
    /// <summary>The rule that covers the key; null if there is none.</summary>
    public KvRetentionEntry? Retention { get; set; }

    public List<KvHistoryEntry> Versions { get; set; } = [];

    /// <summary>The position of the next page; empty on the last.</summary>
    public string Next { get; set; } = string.Empty;
}

/// <summary>A version: the state of a key after a change.</summary>
public sealed class KvHistoryEntry
{
    public string Key { get; set; } = string.Empty;

    public ulong Index { get; set; }

    /// <summary><c>set</c>, <c>delete</c>, or <c>purge</c> for the marker that a purge leaves.</summary>
    public string Operation { get; set; } = string.Empty;

    /// <summary><c>request</c>, <c>session</c>, <c>expiry</c>, or <c>baseline</c> for the value before the first recorded change.</summary>
    public string Cause { get; set; } = string.Empty;

    /// <summary>Null if it is not known.</summary>
    public DateTimeOffset? Time { get; set; }

    /// <summary>Null if it is not known, or if no request caused the change.</summary>
    public KvHistoryAuthor? Author { get; set; }

    /// <summary>Null when empty.</summary>
    public byte[]? Value { get; set; }

    public ulong Flags { get; set; }

    /// <summary>A Go duration; empty for a permanent value.</summary>
    public string TTL { get; set; } = string.Empty;

    /// <summary>Whether this is the key's present state.</summary>
    public bool Latest { get; set; }

    /// <summary>What the author said about the change; empty if nothing.</summary>
    public string Message { get; set; } = string.Empty;
}

/// <summary>Who changed a key. Without ACLs, only the node and the address are known.</summary>
public sealed class KvHistoryAuthor
{
    public string AccessorID { get; set; } = string.Empty;

    /// <summary>The token's description.</summary>
    public string Description { get; set; } = string.Empty;

    public string AuthMethod { get; set; } = string.Empty;

    /// <summary>The verified identity behind a login.</summary>
    public string Subject { get; set; } = string.Empty;

    /// <summary>The agent that received the request.</summary>
    public string Node { get; set; } = string.Empty;

    /// <summary>The client's address, as that agent reports it.</summary>
    public string Address { get; set; } = string.Empty;
}

/// <summary>One page of keys as they were just after an index, in the order of keys.</summary>
public sealed class KvPastPage
{
    /// <summary>The index of the present state.</summary>
    public ulong Index { get; set; }

    /// <summary>The index of the earlier state.</summary>
    public ulong At { get; set; }

    /// <summary>False if keys may be missing, because the history does not reach back that far.</summary>
    public bool Complete { get; set; }

    /// <summary>The earliest index at which no key is missing; 0 from a server before release 2.4.</summary>
    public ulong CompleteFrom { get; set; }

    /// <summary>For an undo: a key that was written so often since that the history no longer tells whether the change wrote it.</summary>
    public string? Overwritten { get; set; }

    /// <summary>For an undo: the index of another change that has the same message, and stays in effect; otherwise 0.</summary>
    public ulong SameMessageAt { get; set; }

    /// <summary>Prefixes without history, whose keys are not listed.</summary>
    public List<string> Excluded { get; set; } = [];

    public List<KvPastEntry> Keys { get; set; } = [];

    /// <summary>The position of the next page; empty on the last.</summary>
    public string Next { get; set; } = string.Empty;
}

/// <summary>A key as it was, and as it is.</summary>
public sealed class KvPastEntry
{
    public string Key { get; set; } = string.Empty;

    /// <summary>False if the version was dropped or purged. <see cref="Exists"/> and the value then say nothing.</summary>
    public bool Known { get; set; }

    /// <summary>Whether the key existed at that index.</summary>
    public bool Exists { get; set; }

    /// <summary>Null when empty.</summary>
    public byte[]? Value { get; set; }

    public ulong Flags { get; set; }

    /// <summary>A Go duration; empty for a permanent value.</summary>
    public string TTL { get; set; } = string.Empty;

    /// <summary>Whether the key differs now, or may differ.</summary>
    public bool Changed { get; set; }

    /// <summary>The key differs, but a rollback must leave it alone, because it is or was a lock or the key of a session.</summary>
    public bool Lock { get; set; }

    /// <summary>For an undo: a later change has given the key another value.</summary>
    public bool Superseded { get; set; }

    /// <summary>Null if the key does not exist now.</summary>
    public KvPair? Current { get; set; }
}
