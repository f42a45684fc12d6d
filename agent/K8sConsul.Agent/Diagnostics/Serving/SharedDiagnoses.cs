using System.Security.Cryptography;
using System.Text;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Diagnostics.Serving;

/// <summary>
/// Bounds the work that open web UIs cause. Callers with the same token share a diagnosis, and an agent makes one diagnosis at a time, with
/// a pause after each. So more tokens make the results older, and do not add to the servers' load. Thread-safe.
/// </summary>
internal sealed class SharedDiagnoses(TimeProvider time)
{
    private const int TokensMax = 64;

    /// <summary>The pause is this many times the duration of a diagnosis, which bounds their share of the time.</summary>
    private const int PausePerDuration = 2;

    /// <summary>A diagnosis that takes longer has waited for a server, which is no work.</summary>
    private static readonly TimeSpan _pauseMax = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan _freshPeriod = TimeSpan.FromSeconds(5);

    /// <summary>While it is the turn of another token, a result of this age is better than waiting.</summary>
    private static readonly TimeSpan _ageMax = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan _waitMax = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();

    /// <summary>By the digest of the token, whose length is not bounded.</summary>
    private readonly Dictionary<string, Result> _results = new(StringComparer.Ordinal);

    /// <summary>The diagnosis that runs now, or that ran last.</summary>
    private Task _running = Task.CompletedTask;

    /// <summary>When the last diagnosis ended, and how long the pause after it lasts.</summary>
    private (long Start, TimeSpan Length) _pause;

    /// <returns>Null if the token's turn did not come in time.</returns>
    public async Task<DiagnosisReport?> GetAsync(string token, Func<Task<DiagnosisReport>> diagnose, CancellationToken cancellationToken)
    {
        string key = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
        long started = time.GetTimestamp();
        while (time.GetElapsedTime(started) < _waitMax)
        {
            (Task<DiagnosisReport>? result, Task busy) = TryBegin(key, diagnose, cancellationToken);
            if (result is not null)
            {
                return await result.WaitAsync(cancellationToken).ConfigureAwait(false);
            }

            // The failure of another caller's diagnosis is reported to that caller.
            await busy.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }

        return null;
    }

    /// <returns>The result, or else what to wait for before the next attempt.</returns>
    private (Task<DiagnosisReport>? Result, Task Busy) TryBegin(
        string key, Func<Task<DiagnosisReport>> diagnose, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            TimeSpan pauseLeft = _pause.Length - time.GetElapsedTime(_pause.Start);
            bool isFree = _running.IsCompleted && pauseLeft <= TimeSpan.Zero;
            if (_results.TryGetValue(key, out Result? known) && time.GetElapsedTime(known.Time) < (isFree ? _freshPeriod : _ageMax))
            {
                return (Task.FromResult(known.Report), Task.CompletedTask);
            }

            if (!isFree)
            {
                return (null, _running.IsCompleted ? Task.Delay(TimerDelay.RoundUp(pauseLeft), time, cancellationToken) : _running);
            }

            Task<DiagnosisReport> own = Task.Run(() => RunAsync(key, diagnose), CancellationToken.None);
            _running = own;
            return (own, Task.CompletedTask);
        }
    }

    private async Task<DiagnosisReport> RunAsync(string key, Func<Task<DiagnosisReport>> diagnose)
    {
        long started = time.GetTimestamp();
        DiagnosisReport report = await diagnose().ConfigureAwait(false);
        TimeSpan pause = time.GetElapsedTime(started) * PausePerDuration;
        lock (_lock)
        {
            _pause = (time.GetTimestamp(), pause < _pauseMax ? pause : _pauseMax);
            _results[key] = new Result(report, _pause.Start);
            if (_results.Count > TokensMax)
            {
                _results.Remove(_results.MinBy(static one => one.Value.Time).Key);
            }
        }

        return report;
    }

    private sealed record Result(DiagnosisReport Report, long Time);
}
