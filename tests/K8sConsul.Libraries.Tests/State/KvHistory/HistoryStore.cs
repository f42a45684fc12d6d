using System.Text;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Tests.Support;

namespace K8sConsul.State.Tests.KvHistory;

/// <summary>The commands of history and expiry for a <see cref="TestStore"/>. Times are seconds.</summary>
internal static class HistoryStore
{
    public static DateTimeOffset At(int second) => DateTimeOffset.UnixEpoch.AddSeconds(second);

    public static KvStamp Stamp(int second, string author = "alice") => new(At(second), new KvAuthor { Subject = author });

    public static ulong Rule(this TestStore store, string prefix, int versions = 10, int maxAge = 0, int maxBytes = 1_000_000)
    {
        var age = TimeSpan.FromSeconds(maxAge);
        var rule = new KvRetentionRecord { Prefix = prefix, Versions = versions, MaxAge = age, MaxBytes = maxBytes };
        return store.Apply(new KvRetentionCommand(rule, IsDeletion: false));
    }

    public static ulong RemoveRule(this TestStore store, string prefix) =>
        store.Apply(new KvRetentionCommand(new KvRetentionRecord { Prefix = prefix }, IsDeletion: true));

    public static ulong Write(this TestStore store, string key, string value, int second = 0, int ttl = 0) =>
        store.Apply(WriteCommand(key, value, second, ttl));

    public static KvCommand WriteCommand(string key, string value, int second = 0, int ttl = 0) =>
        new(KvVerb.Set, TestStore.Entry(key, value))
        {
            Stamp = Stamp(second),
            Expiry = ttl == 0 ? null : new KvExpiry(TimeSpan.FromSeconds(ttl), At(second + ttl)),
        };

    public static bool Sweep(this TestStore store, int second, int stepsMax = 1000) =>
        store.Run(new KvSweepCommand(At(second), stepsMax)).Succeeded;

    public static bool Purge(this TestStore store, string key, bool isPrefix = false) =>
        store.Run(new KvPurgeCommand(key, isPrefix, Stamp(0, "purger"))).Succeeded;

    /// <returns>The versions from the latest on: the value of each, or its operation.</returns>
    public static string History(this TestStore store, string key) => string.Join(' ', store.Now.KvVersions(key).Select(version =>
        version.Operation == KvOperations.Set ? Encoding.UTF8.GetString(store.Now.KvValueOf(version)) : version.Operation));

    /// <returns>The value, <c>absent</c> or <c>unknown</c>.</returns>
    public static string ValueAt(this TestStore store, string key, ulong index) => store.Now.KvAt(key, index) switch
    {
        { IsKnown: false } => "unknown",
        { Value: { } value } => Encoding.UTF8.GetString(value),
        _ => "absent",
    };

    public static byte[] Save(StateSnapshot state) => [.. SnapshotWriter.Write(state).SelectMany(static piece => piece.ToArray())];

    public static StateSnapshot Load(byte[] snapshot)
    {
        var reader = new SnapshotReader();
        reader.Feed(snapshot);
        return reader.Finish();
    }
}
