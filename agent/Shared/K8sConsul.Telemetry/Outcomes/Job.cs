namespace K8sConsul.Outcomes;

/// <summary>Counts the outcomes of one job, and keeps its last error. It is thread-safe. A <see cref="JobBoard"/> creates it.</summary>
public sealed class Job
{
    private const string StalledError = "it has not finished within a minute";

    private readonly TimeProvider _time;
    private readonly Lock _gate = new();

    // Successes take no lock and read no clock. Comparing this count with an earlier value tells whether there was one since.
    private long _succeeded;

    // Guarded by _gate.
    private long _failed;
    private long _streak;
    private long _succeededAtFailure;
    private long _firstFailure;
    private long _lastFailure;
    private string _error = string.Empty;
    private bool _onlyFailures;
    private (long Time, long Outcomes)? _start;

    internal Job(JobKind kind, string subject, string service, TimeProvider time)
    {
        Kind = kind;
        Subject = subject;
        Service = service;
        _time = time;
    }

    public JobKind Kind { get; }

    /// <summary>Tells jobs of one kind apart, such as the address of a listener.</summary>
    public string Subject { get; }

    /// <summary>The service that a token must be able to read to see the subject; empty if there is none.</summary>
    public string Service { get; }

    /// <summary>Returns the present error, or null. Only for a job that is polled.</summary>
    internal Func<string?>? Probe { get; set; }

    /// <summary>The job whose successes this one uses, because both judge the same requests.</summary>
    internal Job? Partner { get; set; }

    private long Successes => Volatile.Read(ref (Partner ?? this)._succeeded);

    public void Succeeded() => Interlocked.Increment(ref _succeeded);

    /// <param name="error">Shown to operators, so it must contain no secret.</param>
    public void Failed(string error)
    {
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            long succeeded = Successes;
            bool continuesStreak = _failed > 0 && succeeded == _succeededAtFailure;
            bool endsWithSuccess = Kind.IsLasting || Kind.OutageSeconds > 0;
            bool endsWithPause = !Kind.IsLasting;
            bool continuesEpisode = (endsWithSuccess ? continuesStreak : _failed > 0) && (!endsWithPause || IsRecent(_lastFailure, now));
            if (!continuesEpisode)
            {
                _firstFailure = now;
            }

            _streak = continuesStreak && continuesEpisode ? _streak + 1 : 1;
            _failed++;
            _succeededAtFailure = succeeded;
            _lastFailure = now;
            _error = ReportLimits.Cut(error, ReportLimits.ErrorLengthMax);
        }
    }

    /// <summary>Counts a failure of work whose successes nobody counts, such as a line of the log.</summary>
    public void Observed(string error)
    {
        lock (_gate)
        {
            _onlyFailures = true;
            Failed(error);
        }
    }

    /// <param name="error">Null for a success.</param>
    public void Record(string? error)
    {
        if (error is null)
        {
            Succeeded();
        }
        else
        {
            Failed(error);
        }
    }

    /// <summary>Announces an outcome. If none follows within a minute, the job is reported as failing, because it hangs.</summary>
    public void Started()
    {
        lock (_gate)
        {
            _start = (_time.GetTimestamp(), Successes + _failed);
        }
    }

    internal JobTotals Totals()
    {
        lock (_gate)
        {
            return new JobTotals(Kind, Successes, _failed);
        }
    }

    /// <param name="before">The totals at the start of the window.</param>
    /// <returns>Null if there is no failure to report.</returns>
    internal JobReport? Report(JobTotals before)
    {
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            long succeeded = Successes;
            if (_start is { } start && start.Outcomes == succeeded + _failed && !IsRecent(start.Time, now))
            {
                return Identity() with { Lasting = true, Streak = 1, Error = StalledError, Seconds = SecondsSince(start.Time, now) };
            }

            long streak = succeeded == _succeededAtFailure ? _streak : 0;
            if (Kind.IsLasting ? streak == 0 : _failed == before.Failed)
            {
                return null;
            }

            return Identity() with
            {
                Succeeded = succeeded - before.Succeeded,
                Failed = _failed - before.Failed,
                Streak = streak,
                Error = _error,
                Seconds = SecondsSince(_firstFailure, now),
                QuietSeconds = SecondsSince(_lastFailure, now),
                OnlyFailures = _onlyFailures,
            };
        }
    }

    private JobReport Identity() => new(Kind.Name, Subject, Service, Kind.IsLasting, Kind.IsMinor);

    private bool IsRecent(long timestamp, long now) => _time.GetElapsedTime(timestamp, now) < ReportLimits.Window;

    private int SecondsSince(long timestamp, long now) => (int)_time.GetElapsedTime(timestamp, now).TotalSeconds;
}
