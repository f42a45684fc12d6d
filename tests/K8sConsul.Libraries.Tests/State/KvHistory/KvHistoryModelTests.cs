using System.Text;
using K8sConsul.Go;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Support;
using K8sConsul.State.Transactions;
using Xunit.Sdk;
using static K8sConsul.State.Tests.KvHistory.HistoryStore;

namespace K8sConsul.State.Tests.KvHistory;

/// <summary>
/// Random commands on the real store. The model is a copy of all keys after each command. Whatever the history claims to know about an
/// earlier index must equal that copy, the limits must hold, and without tight limits the history must know everything.
/// </summary>
public sealed class KvHistoryModelTests
{
    private const int Steps = 200;

    /// <summary>Names that are prefixes of each other, and whose order in UTF-8 differs from that in UTF-16.</summary>
    private static readonly string[] _keys = ["a", "a\0", "a/1", "a/12", "a/b/1", "a/b/\uff5e", "a/b/\U0001F600", "c"];
    private static readonly string[] _prefixes = [string.Empty, "a", "a/", "a/b/"];

    private readonly TestStore _store = new();
    private readonly List<(ulong Index, Dictionary<string, string> Keys)> _copies = [];

    /// <summary>The keys that have had a version as nothing but a lock.</summary>
    private readonly HashSet<string> _locks = [];
    private int _second;

    public enum Bug
    {
        None,

        /// <summary>A key whose versions were dropped looks as if it had never existed.</summary>
        ForgetsEviction,

        /// <summary>A deletion adds no version.</summary>
        SkipsDeletions,
    }

    public static TheoryData<ulong> Seeds => [2, 3, 4, 5, 6];

    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public void The_history_never_claims_a_state_that_did_not_exist(ulong seed) => Run(seed, hasLimits: true, Bug.None);

    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public void Within_its_limits_the_history_knows_every_state(ulong seed) => Run(seed, hasLimits: false, Bug.None);

    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public void The_same_holds_when_the_format_version_is_raised_on_the_way(ulong seed) =>
        Run(seed, hasLimits: seed % 2 == 0, Bug.None, raisesAt: 10 * (int)(1 + ((seed + 5) % 6)));

    [Theory]
    [InlineData(Bug.ForgetsEviction)]
    [InlineData(Bug.SkipsDeletions)]
    public void A_planted_bug_is_found(Bug bug) =>
        Assert.Contains("the history says", Assert.ThrowsAny<XunitException>(() => Run(seed: 1, hasLimits: true, bug)).Message);

    private void Run(ulong seed, bool hasLimits, Bug bug, int raisesAt = -1)
    {
        var random = new SeededRandom(seed);
        _store.Node("n");
        _store.Put("a/1", "before the rule");
        ulong began = hasLimits ? _store.Rule(string.Empty, 2, maxAge: 20, maxBytes: 1500) : _store.Rule(string.Empty, versions: 1000);
        for (int step = 0; step < Steps; step++)
        {
            _second += random.Next(3);
            Copy();
            if (step == raisesAt)
            {
                _store.Apply(new RaiseFormatCommand());
            }

            _store.Run(hasLimits && random.Chance(12) ? Administration(random) : Change(random, hasLimits));
            Plant(bug);
            _locks.UnionWith(_keys.Where(key => hasLimits && _store.Now.KvVersions(key).Any(static version => version.IsLockOnly)));
            Copy();
            if (random.Chance(5))
            {
                _store.Store.Replace(Load(Save(_store.Now)), _store.Index);
            }

            foreach ((ulong index, Dictionary<string, string> keys) in (step % 50 == 49 ? _copies : _copies.TakeLast(20)))
            {
                CheckPast(index, keys, mustKnow: !hasLimits && index >= began);
            }

            CheckTables();
        }
    }

    private StateCommand Change(SeededRandom random, bool hasLimits)
    {
        KvCommand write = Write(random);
        return random.Next(20) switch
        {
            0 or 1 => new SessionCommand(Destroy: false, new SessionRecord { Id = "s", Node = "n", Behavior = SessionBehavior.Delete }),
            2 => new SessionCommand(Destroy: true, new SessionRecord { Id = "s", Node = "n" }),
            3 or 4 => new KvSweepCommand(At(_second), 1 + random.Next(5)) { HistoryBytesMax = hasLimits ? 2000 : long.MaxValue },
            5 or 6 or 7 => new TxnCommand([Step(write), Step(Write(random)), Step(Write(random))]) { Stamp = write.Stamp },
            _ => write,
        };

        static TxnKvOperation Step(KvCommand write) => new(write.Verb, write.Entry) { Expiry = write.Expiry };
    }

    private KvCommand Write(SeededRandom random)
    {
        string verb = random.Chance(40)
            ? KvVerb.Set
            : random.Pick(KvVerb.Cas, KvVerb.Lock, KvVerb.Unlock, KvVerb.Delete, KvVerb.DeleteTree);
        string key = random.PickFrom(_keys);
        string value = random.Pick(string.Empty, "1", "2", new string('x', 600));
        KvCommand write = WriteCommand(key, value, _second, ttl: verb == KvVerb.Set && random.Chance(30) ? 1 + random.Next(20) : 0);
        return write with
        {
            Verb = verb,
            Entry = write.Entry with { Flags = random.Pick(0UL, 0UL, 1UL), Session = "s", ModifyIndex = _store.Kv(key)?.ModifyIndex ?? 0 },
            Stamp = random.Chance(80) ? write.Stamp : null,
        };
    }

    private StateCommand Administration(SeededRandom random)
    {
        var rule = new KvRetentionRecord
        {
            Prefix = random.PickFrom(_prefixes),
            Versions = random.Pick(0, 1, 2, 5, 5),
            MaxAge = TimeSpan.FromSeconds(random.Pick(0, 5, 30)),
            MaxBytes = random.Pick(700, 1500, 100_000),
        };
        return random.Chance(30)
            ? new KvPurgeCommand(random.PickFrom(_keys), random.Chance(50), Stamp(_second))
            : new KvRetentionCommand(rule, IsDeletion: random.Chance(20));
    }

    /// <summary>Changes the tables as a store with that bug would have left them.</summary>
    private void Plant(Bug bug)
    {
        if (bug == Bug.None)
        {
            return;
        }

        var tables = new StateTransaction(_store.Now.Tables);
        foreach (KvRetentionRecord rule in bug == Bug.ForgetsEviction ? tables.Scan(Schema.KvHistory.Rules) : [])
        {
            tables.Set(Schema.KvHistory.Rules, rule with { CompleteFrom = rule.CreateIndex });
        }

        foreach (KvVersionRecord version in tables.Scan(Schema.KvHistory.Versions))
        {
            if (bug == Bug.SkipsDeletions && version.Operation == KvOperations.Delete)
            {
                tables.Remove(Schema.KvHistory.Versions, KvHistoryTables.KeyOf(version.Key, version.Number));
            }
        }

        _store.Store.Replace(new StateSnapshot(tables.Commit(), _store.Index, new StateSnapshot.Epoch(0)), _store.Index);
    }

    private void Copy()
    {
        if (_copies.Count == 0 || _copies[^1].Index < _store.Index)
        {
            _copies.Add((_store.Index, _store.Now.KvEntries(string.Empty).ToDictionary(static entry => entry.Key, Describe)));
        }

        string Describe(KvRecord entry) => TextOf(entry.Value, entry.Flags, expires: _store.Now.KvDeadline(entry.Key) is not null);
    }

    private void CheckPast(ulong index, Dictionary<string, string> keys, bool mustKnow)
    {
        StateSnapshot state = _store.Now;
        string[] listed = [.. state.KvKeysWithHistory(string.Empty, after: string.Empty)];
        foreach (string key in _keys.Where(key => state.KeepsKvHistory(key)))
        {
            KvPast past = state.KvAt(key, index);
            string? claimed = past.Value is null ? null : TextOf(past.Value, past.Flags, expires: past.Ttl > TimeSpan.Zero);
            string? actual = keys.GetValueOrDefault(key);
            bool isComplete = state.KvGaps(key, isPrefix: false).All(gap => gap.Index <= index);
            if (past is { IsKnown: true, Value: null } && _locks.Contains(key))
            {
                // From format version 11 on, a key that was never a setting leaves no gap when it is forgotten.
                continue;
            }

            // Before a rule was set, gaining or losing a TTL moved no index.
            bool isRight = isComplete ? claimed == actual : claimed?[1..] == actual?[1..];
            Assert.True(past.IsKnown ? isRight : !mustKnow, $"at {index}, {GoText.Quote(key)} was {actual}, but the history says {past}");
            Assert.True(!isComplete || actual is null || listed.Contains(key), $"at {index}, the history says that {key} did not exist");
        }
    }

    private void CheckTables()
    {
        StateSnapshot state = _store.Now;
        foreach (KvRetentionRecord rule in state.KvRetentionsFor(string.Empty))
        {
            int bytes = state.KvVersions(string.Empty, isPrefix: true).Where(v => v.Rule == rule.Prefix).Sum(static v => v.CountedBytes);
            Assert.Equal(bytes, state.KvHistoryBytes(rule));
            Assert.InRange(bytes, 0, rule.MaxBytes);
        }

        foreach (string key in _keys.Where(key => !state.KvVersions(key).IsEmpty))
        {
            KvVersionRecord[] versions = [.. state.KvVersions(key)];
            KvRetentionRecord rule = state.KvRetentionOf(key)!;
            Assert.True(rule.KeepsHistory && versions.Length <= rule.Versions + 1);
            Assert.Equal(_store.Kv(key) is not null, versions[0].IsCurrentValue);
            Assert.All(versions, (version, at) => Assert.Equal(
                (key, rule.Prefix, versions[0].Number - (ulong)at, at == 0),
                (version.Key, version.Rule, version.Number, version.IsLatest)));
        }

        Assert.All(state.KvDeadlines(string.Empty, after: string.Empty), deadline => Assert.Empty(_store.Kv(deadline.Key)!.Session));
        string[] listed = [.. state.KvKeysWithHistory("a", after: string.Empty)];
        Assert.Equal(listed.Distinct().Order(Comparer<string>.Create(Utf8Text.Compare)), listed);
        Assert.All(listed, (key, at) => Assert.Equal(listed[(at + 1)..], state.KvKeysWithHistory("a", after: key)));
    }

    private static string TextOf(byte[] value, ulong flags, bool expires) =>
        $"{(expires ? 'T' : 'P')} {flags} {Encoding.UTF8.GetString(value)}";
}
