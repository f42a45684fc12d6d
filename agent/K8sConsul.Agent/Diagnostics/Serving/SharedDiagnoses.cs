using System.Security.Cryptography;
using System.Text;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Diagnostics.Serving;

/// <summary>
/// Bounds the work that open web UIs cause. Callers with the same token share a diagnosis, and an agent makes one diagnosis at a time, with
/// a pause after each. So beyond five per second, more tokens only make the results older. Thread-safe.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "The semaphores never create a wait handle.")]
internal sealed class SharedDiagnoses(TimeProvider time)
{
    /// <summary>Invented tokens need longer to fill this than a page waits between two reads.</summary>
    private const int TokensMax = 128;

    /// <summary>The pause is this many times the duration of a diagnosis, which bounds their share of the time.</summary>
    private const int PausePerDuration = 2;

    private static readonly TimeSpan _pauseMin = TimeSpan.FromMilliseconds(200);

    /// <summary>A diagnosis that takes longer has waited for a server, which is no work.</summary>
    private static readonly TimeSpan _pauseMax = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan _freshPeriod = TimeSpan.FromSeconds(5);

    /// <summary>While it is the turn of another token, a result of this age is better than waiting.</summary>
    private static readonly TimeSpan _ageMax = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan _waitMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();

    /// <summary>By the digest of the token, whose length is not bounded.</summary>
    private readonly Dictionary<string, Result> _results = new(StringComparer.Ordinal);

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Only one new token at a time waits for the turn. So a caller who invents tokens does not displace the open pages.</summary>
    private readonly SemaphoreSlim _newcomer = new(1);

    /// <summary>When the last diagnosis ended, and how long the pause after it lasts.</summary>
    private (long Start, TimeSpan Length) _pause;

    private TimeSpan PauseLeft
    {
        get
        {
            lock (_lock)
            {
                return _pause.Length - time.GetElapsedTime(_pause.Start);
            }
        }
    }

    /// <returns>Null if the token's turn did not come in time.</returns>
    public async Task<DiagnosisReport?> GetAsync(string token, Func<Task<DiagnosisReport>> diagnose, CancellationToken cancellationToken)
    {
        string key = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
        bool isFree = _turn.CurrentCount > 0 && PauseLeft <= TimeSpan.Zero;
        if (Find(key, isFree ? _freshPeriod : _ageMax) is { } known)
        {
            return known;
        }

        long started = time.GetTimestamp();
        if (!await TryTakeTurnAsync(key, cancellationToken).ConfigureAwait(false))
        {
            return Find(key, _ageMax);
        }

        if (Find(key, _freshPeriod + time.GetElapsedTime(started)) is { } madeMeanwhile)
        {
            _turn.Release();
            return madeMeanwhile;
        }

        return await UseTurnAsync(key, diagnose).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task<bool> TryTakeTurnAsync(string key, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(_waitMax, time);
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            bool isNew = Find(key, TimeSpan.MaxValue) is null;
            await (isNew ? TakeTurnAsNewcomerAsync(waiting.Token) : _turn.WaitAsync(waiting.Token)).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task TakeTurnAsNewcomerAsync(CancellationToken cancellationToken)
    {
        await _newcomer.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _newcomer.Release();
        }
    }

    /// <summary>It goes on if its caller leaves, because the next one may have the same token.</summary>
    private async Task<DiagnosisReport> UseTurnAsync(string key, Func<Task<DiagnosisReport>> diagnose)
    {
        if (PauseLeft is { Ticks: > 0 } left)
        {
            await Task.Delay(TimerDelay.RoundUp(left), time, CancellationToken.None).ConfigureAwait(false);
        }

        long started = time.GetTimestamp();
        try
        {
            DiagnosisReport report = await diagnose().ConfigureAwait(false);
            Keep(key, report);
            return report;
        }
        finally
        {
            long pauseTicks = Math.Clamp(time.GetElapsedTime(started).Ticks * PausePerDuration, _pauseMin.Ticks, _pauseMax.Ticks);
            lock (_lock)
            {
                _pause = (time.GetTimestamp(), TimeSpan.FromTicks(pauseTicks));
            }

            _turn.Release();
        }
    }

    private DiagnosisReport? Find(string key, TimeSpan ageMax)
    {
        lock (_lock)
        {
            if (!_results.TryGetValue(key, out Result? known))
            {
                return null;
            }

            _results[key] = known with { AskedAt = time.GetTimestamp() };
            return time.GetElapsedTime(known.MadeAt) < ageMax ? known.Report : null;
        }
    }

    private void Keep(string key, DiagnosisReport report)
    {
        lock (_lock)
        {
            long now = time.GetTimestamp();
            _results[key] = new Result(report, MadeAt: now, AskedAt: now);
            if (_results.Count > TokensMax)
            {
                _results.Remove(_results.MinBy(static one => one.Value.AskedAt).Key);
            }
        }
    }

    private sealed record Result(DiagnosisReport Report, long MadeAt, long AskedAt);
}
