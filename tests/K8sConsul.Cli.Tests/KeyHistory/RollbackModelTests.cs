using System.Text;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Cli.Commands.Kv.History;
using K8sConsul.Cli.Commands.Kv.Sync;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Gossip;
using K8sConsul.Server.KvHistory;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using Xunit.Sdk;
using StateOperation = K8sConsul.State.Commands.TxnKvOperation;

namespace K8sConsul.Cli.Tests.KeyHistory;

/// <summary>
/// Goal: a rollback gives exactly the earlier settings, or refuses with the true reason. Method: random syncs, edits, locks, expiry and
/// rollbacks run through the commands' plans, the server's pages and the real state. The model is a copy of all keys after each command.
/// </summary>
public sealed class RollbackModelTests
{
    private const int Steps = 300;
    private const int MoreSeeds = 500;

    private static readonly string[] _settings = ["app/a", "app/b", "app/db/host", "app/db/port", "other/x"];

    /// <summary>Only sessions write these, and the first has the flags of a lock.</summary>
    private static readonly string[] _locks = ["app/.lock", "app/db/worker"];

    private static readonly string[] _prefixes = ["app/", "app/db/", string.Empty];

    private readonly StateStore _store = new();
    private readonly List<Copy> _copies = [];
    private readonly Dictionary<string, int> _outcomes = new() { ["done"] = 0, ["refused"] = 0 };
    private SeededRandom _random = new(0);
    private bool _hasLimits;
    private int _second;

    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(2, 19).Select(static seed => (ulong)seed)];

    private DateTimeOffset Now => DateTimeOffset.UnixEpoch.AddSeconds(_second);

    private KvStamp Stamp => new(Now, Author: null);

    [Theory]
    [SearchedData(1, Count = 20)]
    [MemberData(nameof(Seeds))]
    public void Within_its_limits_the_history_rolls_back_to_every_state(ulong seed) => Run(seed, hasLimits: false);

    [Theory]
    [SearchedData(1, Count = 20)]
    [MemberData(nameof(Seeds))]
    public void Beyond_its_limits_a_rollback_is_exact_or_has_a_true_reason(ulong seed) => Run(seed, hasLimits: true);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [FullTier(Part.Faults)]
    public void Rollbacks_match_the_model_with_more_seeds(bool hasLimits)
    {
        var first = FreshSeed.Take(fallback: 1000);
        Assert.All(Enumerable.Range(first.Value, MoreSeeds), seed => new RollbackModelTests().Run((ulong)seed, hasLimits));
    }

    [Fact]
    public void The_model_finds_the_faults_of_format_version_10() =>
        Assert.ThrowsAny<XunitException>(() => Run(seed: 1, hasLimits: false, isRaised: false));

    private void Run(ulong seed, bool hasLimits, bool isRaised = true)
    {
        _random = new SeededRandom(seed);
        _hasLimits = hasLimits;
        var rule = new KvRetentionRecord
        {
            Prefix = string.Empty,
            Versions = hasLimits ? 3 : 1000,
            MaxAge = TimeSpan.FromSeconds(hasLimits ? 25 : 0),
            MaxBytes = hasLimits ? 4000 : int.MaxValue,
        };
        Apply(new KvRetentionCommand(rule, IsDeletion: false) { Stamp = isRaised ? Stamp : null });
        Apply(new RegisterCommand { Node = new NodeRecord { Node = "n", Address = "192.0.2.1" } });
        for (_second = 1; _second <= Steps; _second++)
        {
            Pick<Action>(Sync, ReplaceFolder, Edit, Edit, Lock, Lock, Release, EndSession, RollBack, RollBack, Undo)();
            Apply(new KvSweepCommand(Now, StepsMax: 1000));
        }

        Assert.InRange(_outcomes["done"], 10, Steps);
        Assert.InRange(_outcomes["refused"], hasLimits ? 1 : 0, Steps);
    }

    private void Sync()
    {
        SourceKey[] source = [.. _settings.Where(key => key.StartsWith("app/") && _random.Next(4) > 0).Select(FileOf)];
        HashSet<string> expiring = [.. _store.Current.KvDeadlines("app/", after: string.Empty).Select(static deadline => deadline.Key)];
        KvRecord[] before = [.. _store.Current.KvEntries("app/")];

        Write(new SyncPlan("app/", source, before.Select(PairOf), expiring, prunes: true).Writes);

        foreach (string key in _settings.Concat(_locks).Where(static key => key.StartsWith("app/")))
        {
            KvRecord? former = Array.Find(before, entry => entry.Key == key);
            byte[]? wanted = Array.Find(source, file => "app/" + file.Name == key)?.Value;
            bool stays = former is { IsLock: true } || (wanted is null && former is { LockIndex: > 0 });
            Assert.Equal(stays ? former!.Value : wanted, _store.Current.KvGet(key).Entry?.Value);
        }

        SourceKey FileOf(string key) => new(key["app/".Length..], Value());
    }

    /// <summary>What people do without <c>kv sync</c>.</summary>
    private void ReplaceFolder()
    {
        var clear = new StateOperation(KvVerb.DeleteTree, new KvRecord { Key = "app/db/" });
        var write = new StateOperation(KvVerb.Set, new KvRecord { Key = "app/db/host", Value = Value() });
        Apply(new TxnCommand([clear, write]) { Stamp = Stamp });
    }

    private void Edit()
    {
        var entry = new KvRecord { Key = Pick(_settings), Value = Value(), Flags = Pick(0UL, 0UL, 1UL) };
        string verb = Pick(KvVerb.Set, KvVerb.Set, KvVerb.Delete);
        var ttl = TimeSpan.FromSeconds(1 + _random.Next(10));
        bool expires = verb == KvVerb.Set && _random.Next(4) == 0;
        Apply(new KvCommand(verb, entry) { Stamp = Stamp, Expiry = expires ? new KvExpiry(ttl, Now + ttl) : null });
    }

    /// <summary>A session acquires a key of its own, or a setting, whose value it keeps.</summary>
    private void Lock()
    {
        string behavior = Pick(SessionBehavior.Delete, SessionBehavior.Release);
        Apply(new SessionCommand(Destroy: false, new SessionRecord { Id = behavior, Node = "n", Behavior = behavior }));
        string key = Pick(_locks);
        KvRecord own = new() { Key = key, Value = Value(), Flags = key == _locks[0] ? LockFlags.Mutex : 0 };
        KvRecord entry = (_random.Next(4) == 0 ? _store.Current.KvGet(Pick(_settings)).Entry : null) ?? own;
        Apply(new KvCommand(KvVerb.Lock, entry with { Session = behavior }) { Stamp = Stamp });
    }

    /// <summary>As in <c>consul lock</c>, the holder may delete its own key after the release.</summary>
    private void Release()
    {
        if (_store.Current.KvEntries(string.Empty).Where(static entry => entry.IsHeld).ToArray() is [_, ..] held)
        {
            KvRecord entry = Pick(held);
            Apply(new KvCommand(KvVerb.Unlock, entry) { Stamp = Stamp });
            if (_locks.Contains(entry.Key) && _random.Next(2) == 0)
            {
                Apply(new KvCommand(KvVerb.Delete, entry) { Stamp = Stamp });
            }
        }
    }

    private void EndSession()
    {
        string id = Pick(SessionBehavior.Delete, SessionBehavior.Release);
        Apply(new SessionCommand(Destroy: true, new SessionRecord { Id = id, Node = "n" }));
    }

    private void RollBack()
    {
        string prefix = Pick(_prefixes);
        bool isByTime = _random.Next(2) == 0;
        Copy then = RecentCopy();
        then = isByTime ? _copies.FindLast(copy => copy.Time == then.Time)! : then;
        List<KvPastPage> pages = Read(prefix, past => isByTime ? past.AtTime(then.Time) : past.AtIndex(then.Index));
        var plan = new RollbackPlan(pages);
        if (!plan.IsRefused)
        {
            CarryOut(plan, pages[0].At, key => key.StartsWith(prefix) ? then : _copies[^1]);
            return;
        }

        AssertHasForgotten(pages, prefix, since: then);
        _outcomes["refused"]++;
    }

    private void Undo()
    {
        string prefix = Pick(_prefixes);
        Copy after = RecentCopy();
        Copy before = _copies[Math.Max(0, _copies.IndexOf(after) - 1)];
        Copy now = _copies[^1];
        string[] written = [.. _settings.Where(key => key.StartsWith(prefix) && before.ValueOf(key) != after.ValueOf(key))];
        List<KvPastPage> pages;
        try
        {
            pages = Read(prefix, past => past.BeforeChange(after.Index));
        }
        catch (ApiRefusedException)
        {
            Assert.True(_hasLimits || written.Length == 0, $"the history lacks the change at {after.Index}");
            return;
        }

        var plan = new RollbackPlan(pages);
        string[] superseded = [.. KeysOf(pages, static key => key is { Superseded: true, Known: true })];
        Assert.All(superseded, key => Assert.DoesNotContain(now.ValueOf(key), new[] { before.ValueOf(key), after.ValueOf(key) }));
        if (plan.IsRefused)
        {
            if (superseded.Length == 0)
            {
                AssertHasForgotten(pages, prefix, since: before);
            }

            _outcomes["refused"]++;
            return;
        }

        // A key that has lost the version of that change is reported, and stays.
        string[] undone = [.. written.Where(key => pages[0].Overwritten is null || _store.Current.KvAt(key, after.Index).IsKnown)];
        Assert.All(plan.Writes.Changes, change => Assert.Equal(after.ValueOf(change.Key), now.ValueOf(change.Key)));
        CarryOut(plan, before.Index, key => undone.Contains(key) ? before : now);
    }

    /// <param name="index">Of the state that the plan returns to.</param>
    /// <param name="expected">Gives the state that a setting must have afterwards.</param>
    private void CarryOut(RollbackPlan plan, ulong index, Func<string, Copy> expected)
    {
        Copy before = _copies[^1];
        Dictionary<string, string?> wanted = _settings.ToDictionary(key => key, key => expected(key).ValueOf(key));
        Copy[] later = [.. _copies.Where(copy => copy.Index >= index)];
        Write(plan.Writes);
        Copy after = _copies[^1];
        Assert.All(_locks, key => Assert.Equal(before.ValueOf(key), after.ValueOf(key)));
        foreach (string key in _settings)
        {
            // Only the last hold of a value is recorded. Beyond the limits, a setting that was held later may be reported as a lock.
            bool isHeldAgain = later.SkipWhile(copy => copy.Held.Contains(key)).Any(copy => copy.Held.Contains(key));
            bool mustStay = before.Held.Contains(key) || (later[0].Held.Contains(key) && !isHeldAgain);
            bool mayStay = later[0].Held.Contains(key) || (_hasLimits && isHeldAgain);
            bool stays = mustStay || (mayStay && plan.Locks.Contains(key));
            Assert.Equal((_second, key, stays ? before.ValueOf(key) : wanted[key]), (_second, key, after.ValueOf(key)));
        }

        _outcomes["done"]++;
    }

    /// <summary>Only a setting of this prefix that has changed since can be unknown, and only a deleted one can be forgotten.</summary>
    private void AssertHasForgotten(List<KvPastPage> pages, string prefix, Copy since)
    {
        Assert.True(_hasLimits, $"a rollback of \"{prefix}\" to {since.Index} is refused, although no version was dropped");
        Copy[] later = [.. _copies.Where(copy => copy.Index >= since.Index)];
        string[] unknown = [.. KeysOf(pages, static key => !key.Known)];
        Assert.All(unknown, key => Assert.Contains(later, copy => copy.ValueOf(key) != since.ValueOf(key)));
        Assert.True(
            unknown.Length > 0 || _settings.Any(key => key.StartsWith(prefix) && later.Zip(later.Skip(1)).Any(pair => Deletes(pair, key))),
            $"a rollback of \"{prefix}\" to {since.Index} is refused, although none of its settings was deleted since");

        static bool Deletes((Copy First, Copy Second) pair, string key) =>
            pair.First.ValueOf(key) is not null && pair.Second.ValueOf(key) is null;
    }

    private static IEnumerable<string> KeysOf(List<KvPastPage> pages, Func<KvPastEntry, bool> matches) =>
        pages.SelectMany(static page => page.Keys).Where(key => !key.Lock && matches(key)).Select(static key => key.Key);

    /// <summary>Reads small pages, and passes them through JSON.</summary>
    private List<KvPastPage> Read(string prefix, Func<PastPages, PastPage> read)
    {
        List<KvPastPage> pages = [];
        do
        {
            var past = new PastPages(_store.Current, prefix, isPrefix: true)
            {
                OnlyChanged = true,
                Limit = 2,
                After = pages.LastOrDefault()?.Next ?? string.Empty,
            };
            pages.Add(JsonSerializer.Deserialize<KvPastPage>(JsonSerializer.Serialize(read(past), KvHistoryJsonContext.Default.PastPage))!);
        }
        while (pages[^1].Next.Length > 0);

        return pages;
    }

    private void Write(KeyWrites writes)
    {
        foreach (List<Contracts.Model.TxnOperation> transaction in writes.Transactions)
        {
            var command = new TxnCommand([.. transaction.Select(operation => OperationOf(operation.KV!))]) { Stamp = Stamp };
            Assert.True(Apply(command).Succeeded);
        }

        StateOperation OperationOf(Contracts.Model.TxnKvOperation sent)
        {
            var entry = new KvRecord { Key = sent.Key, Value = sent.Value ?? [], Flags = sent.Flags, ModifyIndex = sent.Index };
            bool expires = GoDuration.TryParse(sent.TTL ?? string.Empty, out TimeSpan ttl, out _);
            return new StateOperation(sent.Verb, entry) { Expiry = expires ? new KvExpiry(ttl, Now + ttl) : null };
        }
    }

    /// <summary>Also checks that the command adds a version for exactly those keys that it leaves different.</summary>
    private CommandResult Apply(StateCommand command)
    {
        ulong index = _store.Current.AppliedIndex + 1;
        CommandResult result = _store.Apply(index, StateCommand.Decode(command.Encode()));
        _store.Publish();
        StateSnapshot state = _store.Current;
        KvRecord[] entries = [.. state.KvEntries(string.Empty)];
        var copy = new Copy(
            index,
            Now,
            entries.ToDictionary(static entry => entry.Key, TextOf),
            [.. entries.Where(static entry => entry.IsHeld).Select(static entry => entry.Key)]);
        Assert.All(_settings.Concat(_locks), key => Assert.Equal(
            (key, copy.ValueOf(key) != _copies.LastOrDefault()?.ValueOf(key)),
            (key, state.KvVersions(key).Any(version => version.Index == index))));
        _copies.Add(copy);
        return result;

        string TextOf(KvRecord entry) => $"{Encoding.UTF8.GetString(entry.Value)} {entry.Flags} {state.KvDeadline(entry.Key) is not null}";
    }

    private static KvPair PairOf(KvRecord entry) => new()
    {
        Key = entry.Key,
        Value = entry.Value,
        Flags = entry.Flags,
        Session = entry.Session,
        LockIndex = entry.LockIndex,
        ModifyIndex = entry.ModifyIndex,
    };

    private Copy RecentCopy() => _copies[^(1 + _random.Next(Math.Min(_copies.Count, Pick(10, 100))))];

    private byte[] Value() => Encoding.UTF8.GetBytes(Pick(string.Empty, "1", "2"));

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    /// <summary>All keys after the command with an index.</summary>
    private sealed record Copy(ulong Index, DateTimeOffset Time, Dictionary<string, string> Values, HashSet<string> Held)
    {
        public string? ValueOf(string key) => Values.GetValueOrDefault(key);
    }
}
