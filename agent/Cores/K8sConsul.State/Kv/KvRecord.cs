using K8sConsul.Mesh;
using K8sConsul.MessagePack;

namespace K8sConsul.State.Records;

/// <summary>An entry of the key/value store.</summary>
[StoredRecord]
public sealed partial record KvRecord
{
    public required string Key { get; init; }

    public byte[] Value { get; init; } = [];

    /// <summary>Opaque to the store; clients mark locks and semaphores with it.</summary>
    public ulong Flags { get; init; }

    /// <summary>The session that holds the key as a lock, or empty.</summary>
    public string Session { get; init; } = string.Empty;

    /// <summary>How often the key was freshly acquired; a plain put resets it.</summary>
    public ulong LockIndex { get; init; }

    public ulong CreateIndex { get; init; }

    public ulong ModifyIndex { get; init; }

    public bool IsHeld => Session.Length > 0;

    /// <summary>Whether a session holds the key, or its flags say that it belongs to a lock, which may be free.</summary>
    public bool IsLock => IsHeld || LockFlags.Contains(Flags);

    /// <summary>Whether the key is no lock, and no session wrote it last.</summary>
    public bool IsSetting => !IsLock && LockIndex == 0;

    public bool IsSame(KvRecord other) =>
        LockIndex == other.LockIndex
        && Flags == other.Flags
        && string.Equals(Session, other.Session, StringComparison.Ordinal)
        && Value.AsSpan().SequenceEqual(other.Value);
}

/// <summary>Remembers that a key, or everything under a prefix, was deleted, so that prefix indexes do not go backwards.</summary>
[Versioned]
public sealed partial record TombstoneRecord(string Key, ulong Index)
{
    /// <summary>Consul keeps a tombstone as an entry that has nothing but its key and index.</summary>
    internal static void Write(MsgPackWriter writer, TombstoneRecord tombstone) =>
        KvRecord.Write(writer, new KvRecord { Key = tombstone.Key, ModifyIndex = tombstone.Index });

    internal static TombstoneRecord Read(ref MsgPackReader reader)
    {
        KvRecord entry = KvRecord.Read(ref reader);
        return new TombstoneRecord(entry.Key, entry.ModifyIndex);
    }
}
