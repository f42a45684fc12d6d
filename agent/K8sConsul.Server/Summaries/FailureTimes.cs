using System.Collections.Concurrent;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Summaries;

/// <summary>For how long each failing check of the catalog has had its status. One loop writes, and any thread may read.</summary>
/// <remarks>
/// The state has no times, so every server notes in memory when it first sees a failure. That covers all kinds of checks and agents of
/// any release, and outlasts an election. There is one entry for each failing check, so the catalog's size bounds them.
/// </remarks>
internal sealed class FailureTimes(StateStore store, Func<ReadFreshness> freshness, TimeProvider time)
{
    /// <summary>The shortest time between two passes over the failing checks, and so the precision of the times.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private static readonly string[] _failing = [CheckStatus.Critical, CheckStatus.Warning];

    private readonly ConcurrentDictionary<Key, Failure> _failures = new();
    private long _pass;
    private int _restores;

    /// <summary>The last pass saw a current state, so a failure that it did not see has begun since.</summary>
    private volatile bool _isFollowing;

    public static bool IsFailing(CheckRecord check) => _failing.Contains(check.Status, StringComparer.Ordinal);

    /// <param name="check">One that <see cref="IsFailing"/>.</param>
    /// <returns>The age is a minimum if the check was already failing when this server started, or when its state was replaced.</returns>
    public (TimeSpan Age, bool IsMinimum) Of(CheckRecord check) => _failures.TryGetValue(Key.Of(check), out Failure? failure)
        ? (time.GetElapsedTime(failure.SeenAt), failure.BeganEarlier)
        : (TimeSpan.Zero, !_isFollowing);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            using var watches = new WatchSet();
            Update(watches);
            await Task.Delay(Interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A server becomes current without a change of its state, so until then no watch would end the wait.
            if (_isFollowing)
            {
                await watches.Signalled.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>One pass: notes the new failures, and forgets those that have ended.</summary>
    private void Update(WatchSet watches)
    {
        // Read before the state, because the server may catch up in between.
        bool isCurrent = freshness().HasBeenCurrent;
        StateSnapshot state = store.Current;
        state.WatchRestore(watches);
        bool beganEarlier = !_isFollowing || state.Restores != _restores;
        long now = time.GetTimestamp();
        _pass++;
        foreach (CheckRecord check in _failing.SelectMany(status => state.ChecksInState(status, watches).Checks))
        {
            Key key = Key.Of(check);
            if (!_failures.TryGetValue(key, out Failure? failure))
            {
                failure = new Failure(now, beganEarlier);
                _failures[key] = failure;
            }

            failure.LastPass = _pass;
        }

        foreach ((Key key, Failure failure) in _failures)
        {
            if (failure.LastPass != _pass)
            {
                _failures.TryRemove(key, out _);
            }
        }

        _restores = state.Restores;
        _isFollowing = isCurrent;
    }

    /// <summary>Another status, or another registration under the same ID, is another failure. Another output is not.</summary>
    private readonly record struct Key(string Node, string CheckId, string Status, ulong CreateIndex)
    {
        public static Key Of(CheckRecord check) => new(check.Node, check.CheckId, check.Status, check.CreateIndex);
    }

    private sealed record Failure(long SeenAt, bool BeganEarlier)
    {
        public long LastPass { get; set; }
    }
}
