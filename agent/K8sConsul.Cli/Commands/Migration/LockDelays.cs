using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using TxnOperation = K8sConsul.Contracts.Model.TxnOperation;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Carries running lock delays over a switch, although no snapshot contains them.</summary>
/// <remarks>
/// In the copy, a placeholder session holds each delayed key. It is destroyed before the copy is used, so the target starts the delay in
/// the ordinary way, at all its servers and in any release. The key keeps its value and its lock index.
/// </remarks>
internal static class LockDelays
{
    /// <summary>Of the keys that changed before the first snapshot, so many former locks and so many others are examined.</summary>
    internal const int EarlierKeysMax = 1024;

    /// <summary>Each request is a transaction at the source, and lengthens the hold.</summary>
    internal const int ProbesMax = 128;

    /// <summary>Both products cut a longer delay to this.</summary>
    private static readonly TimeSpan _delayMax = TimeSpan.FromSeconds(60);

    /// <summary>The free keys that a session may have given up lately. Only the source knows which of them are delayed.</summary>
    /// <remarks>A plain write resets the lock index, so any key that has changed may have been a lock.</remarks>
    /// <returns>By key, the longest delay that can remain. The known locks come first, and then the latest changes.</returns>
    public static Dictionary<string, TimeSpan> Candidates(StateArchive earlier, StateArchive later)
    {
        Dictionary<string, Fields> present = ByName(later.Locks());
        Dictionary<string, Fields> former = ByName(earlier.Locks());
        List<FreeKey> free = [.. later.Records.Select(FreeKeyOf).OfType<FreeKey>()];
        List<FreeKey> plain = free.FindAll(static key => !key.WasLock);
        HashSet<string> plainNames = plain.Select(static key => key.Name).ToHashSet(StringComparer.Ordinal);
        var candidates = new Dictionary<string, TimeSpan>(StringComparer.Ordinal);
        HashSet<string> living = later.All(CommandType.Session).Select(static one => one.Text("ID")).ToHashSet(StringComparer.Ordinal);
        foreach (SessionFacts ended in SessionFacts.AllOf(earlier).Where(session => !living.Contains(session.Id)))
        {
            foreach (string key in ended.Keys)
            {
                bool mayBeRetaken = present.TryGetValue(key, out Fields? now)
                    ? now.Number("LockIndex") != former[key].Number("LockIndex")
                    : plainNames.Contains(key);
                bool isCause = !mayBeRetaken && ended.LockDelay > TimeSpan.Zero && ended.LockDelay < _delayMax;
                Add(key, isCause ? ended.LockDelay : _delayMax);
            }
        }

        AddLatest(free.FindAll(static key => key.WasLock), EarlierKeysMax);

        // A key that is not examined gets a delay, which an ordinary key of any age must not.
        int room = (ProbesMax * TxnOperation.OperationsMax) - candidates.Count - plain.Count(HasChanged);
        AddLatest(plain, Math.Clamp(room, 0, EarlierKeysMax));
        return candidates;

        bool HasChanged(FreeKey key) => key.ModifyIndex > earlier.LastIndex;

        void AddLatest(List<FreeKey> keys, int earlierKeys)
        {
            foreach (FreeKey key in keys.OrderByDescending(static key => key.ModifyIndex).Take(keys.Count(HasChanged) + earlierKeys))
            {
                Add(key.Name, _delayMax);
            }
        }

        void Add(string key, TimeSpan delay)
        {
            // The deletion of all keys leaves a tombstone without a name.
            bool isHeld = present.TryGetValue(key, out Fields? now) && now.Has("Session");
            if (key.Length > 0 && !isHeld)
            {
                candidates.TryAdd(key, delay);
            }
        }
    }

    /// <summary>Asks the source about the candidates in their order, with at most <see cref="ProbesMax"/> requests.</summary>
    /// <param name="probe">Returns those of its keys that are delayed, or null if the source refuses the whole request.</param>
    /// <returns>The keys that are delayed, and those for which there was no answer. Both must be delayed in the copy.</returns>
    public static (List<string> Delayed, List<string> Unknown) Examine(IEnumerable<string> candidates, Func<string[], List<string>?> probe)
    {
        List<string> delayed = [];
        List<string> unknown = [];
        var batches = new Queue<string[]>(candidates.Chunk(TxnOperation.OperationsMax));
        for (int probes = 0; probes < ProbesMax && batches.TryDequeue(out string[]? keys); probes++)
        {
            if (probe(keys) is { } found)
            {
                delayed.AddRange(found);
            }
            else if (keys.Length > 1)
            {
                // One odd or long name must not delay the other keys.
                batches.Enqueue(keys[..(keys.Length / 2)]);
                batches.Enqueue(keys[(keys.Length / 2)..]);
            }
            else
            {
                unknown.Add(keys[0]);
            }
        }

        unknown.AddRange(batches.SelectMany(static keys => keys));
        return (delayed, unknown);
    }

    /// <returns>The copy with its placeholder sessions, and their IDs.</returns>
    public static (StateArchive Copy, List<string> Placeholders) Carry(StateArchive copy, IReadOnlyDictionary<string, TimeSpan> delays)
    {
        if (delays.Count == 0)
        {
            return (copy, []);
        }

        var sessions = new Dictionary<string, Fields>(StringComparer.Ordinal);
        HashSet<string> absent = new(delays.Keys, StringComparer.Ordinal);
        List<StateRecord> records = [];
        foreach (StateRecord record in copy.Records)
        {
            bool isDelayed = record.Type == CommandType.Kv && ItemId.OfKey(record) is { Kind: ItemId.Key } id && absent.Remove(id.Name);
            records.Add(isDelayed ? Held(record.Decode(), SessionBehavior.Release) : record);
        }

        foreach (string name in absent.Order(StringComparer.Ordinal))
        {
            var key = new Fields { ["Key"] = name, ["CreateIndex"] = copy.LastIndex, ["ModifyIndex"] = copy.LastIndex };
            records.Add(Held(key, SessionBehavior.Delete));
        }

        records.AddRange(sessions.Values.Select(static session => StateRecord.Of(CommandType.Session, session)));
        return (copy with { Records = records }, [.. sessions.Keys]);

        StateRecord Held(Fields key, string behavior)
        {
            if (!key.Has("Session"))
            {
                Fields session = Placeholder(delays[key.Text("Key")], behavior, copy.LastIndex);
                sessions[session.Text("ID")] = session;
                key["Session"] = session["ID"];
            }

            return StateRecord.Of(CommandType.Kv, key);
        }
    }

    /// <summary>Keys with the same whole seconds share it. Its TTL ends it if the command dies first.</summary>
    private static Fields Placeholder(TimeSpan delay, string behavior, ulong index)
    {
        long seconds = (long)Math.Ceiling(delay.TotalSeconds);
        return new Fields
        {
            ["ID"] = ItemId.UuidOf(FormattableString.Invariant($"lock delay {index} {seconds} {behavior}")),
            ["Node"] = Handover.PendingCheck,
            ["LockDelay"] = seconds * TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick,
            ["Behavior"] = behavior,
            ["TTL"] = "60s",
            ["CreateIndex"] = index,
            ["ModifyIndex"] = index,
        };
    }

    /// <returns>Null unless the record is a tombstone, or a key that no session holds.</returns>
    private static FreeKey? FreeKeyOf(StateRecord record)
    {
        if (PlainKey.TryRead(record, out PlainKey plain))
        {
            return plain.IsHeld ? null : new FreeKey(plain.Id.Name, plain.ModifyIndex, plain.IsLock);
        }

        if (record.Type is not (CommandType.Kv or CommandType.Tombstone))
        {
            return null;
        }

        // A session that deletes its keys leaves only tombstones.
        Fields key = record.Decode();
        bool wasLock = record.Type == CommandType.Tombstone || key.Has("LockIndex");
        return key.Has("Session") ? null : new FreeKey(key.Text("Key"), key.Number("ModifyIndex"), wasLock);
    }

    private static Dictionary<string, Fields> ByName(IEnumerable<Fields> keys)
    {
        var byName = new Dictionary<string, Fields>(StringComparer.Ordinal);
        foreach (Fields key in keys)
        {
            byName[key.Text("Key")] = key;
        }

        return byName;
    }

    /// <param name="WasLock">Whether it has a lock index, or is deleted.</param>
    private sealed record FreeKey(string Name, ulong ModifyIndex, bool WasLock);
}
