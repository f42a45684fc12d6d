using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Carries running lock delays over a switch, although no snapshot contains them.</summary>
/// <remarks>
/// In the copy, a placeholder session holds each delayed key. It is destroyed before the copy is used, so the target starts the delay in
/// the ordinary way, at all its servers and in any release. The key keeps its value and its lock index.
/// </remarks>
internal static class LockDelays
{
    /// <summary>How many of the keys that became free before the first snapshot are examined. Each 64 cost a request in the hold.</summary>
    internal const int EarlierKeysMax = 1024;

    /// <summary>Both products cut a longer delay to this.</summary>
    private static readonly TimeSpan _delayMax = TimeSpan.FromSeconds(60);

    /// <summary>The free keys that a session may have given up lately. Only the source knows which of them are delayed.</summary>
    /// <returns>By key, the longest delay that can remain.</returns>
    public static Dictionary<string, TimeSpan> Candidates(StateArchive earlier, StateArchive later)
    {
        Dictionary<string, Fields> present = ByName(later.Locks());
        var candidates = new Dictionary<string, TimeSpan>(StringComparer.Ordinal);
        List<Fields> freed = [.. present.Values.Where(static key => !key.Has("Session")), .. later.All(CommandType.Tombstone)];
        int recent = freed.Count(key => key.Number("ModifyIndex") > earlier.LastIndex);
        foreach (Fields key in freed.OrderByDescending(static key => key.Number("ModifyIndex")).Take(recent + EarlierKeysMax))
        {
            candidates[key.Text("Key")] = _delayMax;
        }

        Dictionary<string, Fields> former = ByName(earlier.Locks());
        HashSet<string> living = later.All(CommandType.Session).Select(static one => one.Text("ID")).ToHashSet(StringComparer.Ordinal);
        foreach (SessionFacts ended in SessionFacts.AllOf(earlier).Where(session => !living.Contains(session.Id)))
        {
            foreach (string key in ended.Keys)
            {
                bool isRetaken = present.TryGetValue(key, out Fields? now) && now.Number("LockIndex") != former[key].Number("LockIndex");
                bool isCause = !isRetaken && ended.LockDelay > TimeSpan.Zero && ended.LockDelay < _delayMax;
                candidates[key] = isCause ? ended.LockDelay : _delayMax;
            }
        }

        foreach (Fields held in present.Values.Where(static key => key.Has("Session")))
        {
            candidates.Remove(held.Text("Key"));
        }

        // The deletion of all keys leaves a tombstone without a name.
        candidates.Remove(string.Empty);
        return candidates;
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

    private static Dictionary<string, Fields> ByName(IEnumerable<Fields> keys)
    {
        var byName = new Dictionary<string, Fields>(StringComparer.Ordinal);
        foreach (Fields key in keys)
        {
            byName[key.Text("Key")] = key;
        }

        return byName;
    }
}
