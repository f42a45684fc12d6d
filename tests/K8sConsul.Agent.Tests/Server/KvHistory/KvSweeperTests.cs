using K8sConsul.Server.Clocks;
using K8sConsul.Server.KvHistory;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit.Sdk;

namespace K8sConsul.Server.Tests.KvHistory;

/// <summary>The leader's sweep on the real store, with a manual clock.</summary>
public sealed class KvSweeperTests
{
    private static readonly TimeSpan _step = TimeSpan.FromMilliseconds(250);

    private readonly ManualTime _time = new();
    private readonly StoreLog _log = new();

    /// <summary>The model: the deadline of each key that must exist until then. A permanent key has the highest time.</summary>
    private Dictionary<string, DateTimeOffset> _promised = [];

    public enum Bug
    {
        None,
        TrustsOwnClock,

        /// <summary>A write of the same value returns before it has changed the deadline.</summary>
        LosesRenewals,
    }

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public Task No_key_expires_early_or_late_through_elections_restores_and_wrong_clocks(int seed) =>
        Task.Run(() => SimulateAsync(seed, Bug.None));

    [Theory]
    [InlineData(Bug.TrustsOwnClock)]
    [InlineData(Bug.LosesRenewals)]
    public async Task A_planted_bug_is_found(Bug bug)
    {
        XunitException found = await Assert.ThrowsAnyAsync<XunitException>(() => Task.Run(() => SimulateAsync(seed: 1, bug)));

        Assert.Contains("expired early", found.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unused_sweep_has_no_timer_and_the_first_key_needs_no_grace()
    {
        using var term = new CancellationTokenSource();
        Task running = new KvSweeper(_log.Store, _log, TestClocks.Guard(_time, []), _time).RunAsync(term.Token);
        Assert.Equal(0, _time.Armed);

        Write("k", TimeSpan.FromSeconds(1));
        await Eventually.TrueAsync(() => _time.Armed == 1, "the sweep waits for its interval");
        _time.Suspend(TimeSpan.FromSeconds(1));
        _time.Advance(KvSweeper.Interval);

        await Eventually.TrueAsync(() => _log.Store.Current.KvCount == 0, "the key has expired");
        await term.EndAsync(running);
    }

    [Fact]
    public Task Nothing_expires_without_a_quorum_and_then_all_keys_do_in_bounded_batches() => Task.Run(async () =>
    {
        foreach (int number in Enumerable.Range(0, (2 * KvSweeper.StepsMax) + 1))
        {
            Write($"k{number}", TimeSpan.FromSeconds(1));
        }

        IReadOnlyList<DateTimeOffset>? others = null;
        var guard = new ClockGuard(_ => Task.FromResult(others), _time, NullLogger<ClockGuard>.Instance);
        using var term = new CancellationTokenSource();
        Task running = new KvSweeper(_log.Store, _log, guard, _time).RunAsync(term.Token);

        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Empty(_log.Applied.OfType<KvSweepCommand>());
        others = [_time.GetUtcNow()];
        _time.Advance(KvSweeper.Interval);

        Assert.Equal((0, 3), (_log.Store.Current.KvCount, _log.Applied.OfType<KvSweepCommand>().Count()));
        await term.EndAsync(running);
    });

    [Fact]
    public async Task History_beyond_the_memory_for_it_is_taken_from_the_rule_that_keeps_the_most()
    {
        foreach ((string key, int writes) in ((string, int)[])[("quiet", 3), ("busy", 30)])
        {
            var rule = new KvRetentionRecord { Prefix = key, Versions = 100, MaxBytes = 1_000_000 };
            _log.Apply(new KvRetentionCommand(rule, IsDeletion: false));
            for (int flags = 0; flags < writes; flags++)
            {
                var entry = new KvRecord { Key = key, Value = new byte[800], Flags = (ulong)flags };
                _log.Apply(new KvCommand(KvVerb.Set, entry) { Stamp = new KvStamp(_time.GetUtcNow(), Author: null) });
            }
        }

        using var term = new CancellationTokenSource();
        var sweeper = new KvSweeper(_log.Store, _log, TestClocks.Guard(_time, []), _time) { HistoryBytesMax = () => 10_000 };
        Task running = sweeper.RunAsync(term.Token);
        await Eventually.TrueAsync(() => _log.Store.Current.KvHistoryBytes() <= 10_000, "the history fits");
        await term.EndAsync(running);

        Assert.Equal((3, 9), (_log.Store.Current.KvVersions("quiet").Count(), _log.Store.Current.KvVersions("busy").Count()));
    }

    /// <summary>
    /// A rule keeps the sweep on its timer, and on a thread of the pool the timer's continuation runs inside <c>Advance</c>. So a seed
    /// always gives the same run.
    /// </summary>
    private async Task SimulateAsync(int seed, Bug bug)
    {
        var random = new Random(seed);
        _log.Apply(new KvRetentionCommand(new KvRetentionRecord { Prefix = "k1", Versions = 2, MaxBytes = 10_000 }, IsDeletion: false));
        (byte[] Bytes, Dictionary<string, DateTimeOffset> Promised) backup = (Save(), new(_promised));
        int expired = 0;
        for (int election = 0; election < 20; election++)
        {
            _time.Advance(TimeSpan.FromSeconds(random.Next(15)));
            var clock = new ShiftedTime(_time) { Shift = random.Next(3) == 0 ? TimeSpan.FromHours(2) : TimeSpan.Zero };
            ClockGuard guard = TestClocks.Guard(clock, bug == Bug.TrustsOwnClock ? [] : [_time, _time]);
            var sweeper = new KvSweeper(_log.Store, _log, guard, clock);
            var term = new CancellationTokenSource();
            Task running = sweeper.RunAsync(term.Token);
            DateTimeOffset graceEnds = EndOfGrace();
            DateTimeOffset began = _time.GetUtcNow();
            for (int left = random.Next(400); left > 0; left--)
            {
                switch (random.Next(200))
                {
                    case 0:
                        backup = (Save(), new(_promised));
                        break;
                    case 1:
                        Restore(backup.Bytes);
                        _promised = new(backup.Promised);
                        graceEnds = EndOfGrace();
                        began = _time.GetUtcNow();

                        // The leader restarts the duty, and a sweep may be due before it has done so.
                        _time.Advance(_step);
                        await term.EndAsync(running);
                        term = new CancellationTokenSource();
                        running = sweeper.RunAsync(term.Token);
                        break;
                    case < 60:
                        Write($"k{random.Next(10)}", random.Next(6) == 0 ? null : TimeSpan.FromSeconds(random.Next(1, 20)), bug);
                        break;
                    default:
                        break;
                }

                _time.Advance(_step);
                expired += Check(graceEnds, began);
            }

            await term.EndAsync(running);
        }

        SeedCoverage.AtLeast(expired, 100);
    }

    /// <param name="began">The last election or restore. A restore during a grace is followed by another one.</param>
    /// <returns>The number of keys that have expired since the last check.</returns>
    private int Check(DateTimeOffset graceEnds, DateTimeOffset began)
    {
        DateTimeOffset now = _time.GetUtcNow();
        int before = _promised.Count;
        foreach ((string key, DateTimeOffset deadline) in _promised.ToList())
        {
            if (_log.Store.Current.KvGet(key).Entry is null)
            {
                Assert.True(now >= deadline && now >= graceEnds, $"{key} expired early, at {now:O}; its deadline was {deadline:O}");
                _promised.Remove(key);
            }
            else if (now - began > 2 * KvSweeper.Grace)
            {
                Assert.True(now - deadline <= TimeSpan.FromSeconds(1), $"{key} still exists at {now:O}; its deadline was {deadline:O}");
            }
        }

        Assert.Equal(_promised.Count, _log.Store.Current.KvCount);
        return before - _promised.Count;
    }

    private DateTimeOffset EndOfGrace() => _time.GetUtcNow() + (_log.Store.Current.HasKvDeadlines ? KvSweeper.Grace : TimeSpan.Zero);

    private void Write(string key, TimeSpan? ttl, Bug bug = Bug.None)
    {
        KvExpiry? expiry = ttl is { } lifetime ? new KvExpiry(lifetime, _time.GetUtcNow() + lifetime) : null;
        bool isLost = bug == Bug.LosesRenewals && _promised.TryGetValue(key, out DateTimeOffset former) && former < expiry?.Deadline;
        _promised[key] = expiry?.Deadline ?? DateTimeOffset.MaxValue;
        if (!isLost)
        {
            _log.Apply(new KvCommand(KvVerb.Set, new KvRecord { Key = key }) { Expiry = expiry });
        }
    }

    private byte[] Save() => [.. SnapshotWriter.Write(_log.Store.Current).SelectMany(static piece => piece.ToArray())];

    private void Restore(byte[] snapshot)
    {
        _log.Apply(new RestoreCommand("backup", RestoreStep.Begin, []));
        _log.Apply(new RestoreCommand("backup", RestoreStep.Piece, snapshot));
        Assert.Null(_log.Apply(new RestoreCommand("backup", RestoreStep.Commit, [])).Result.Refused);
    }
}
