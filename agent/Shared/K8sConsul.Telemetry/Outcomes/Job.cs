namespace K8sConsul.Outcomes;

/// <summary>
/// Counts the outcomes of one job, and keeps its last error and the age of its unfinished work. It is thread-safe. A
/// <see cref="JobBoard"/> creates it.
/// </summary>
public sealed class Job
{
    private const string HangingError = "its work does not finish";

    /// <summary>Work may wait this long for an election, and a lasting failure of this age degrades at a leader of any release.</summary>
    private const int HangingSecondsMin = 10;

    private readonly TimeProvider _time;
    private readonly UnfinishedWork _unfinished;
    private readonly Lock _gate = new();

    // Successes take no lock and read no clock. Comparing this count with an earlier value tells whether there was one since.
    private long _succeeded;

    // The time of the last call of Excuse.
    private long _excusedAt = long.MinValue;

    // Guarded by _gate.
    private long _failed;
    private long _streak;
    private long _streakGrewAt;
    private long _succeededAtFailure;
    private long _firstFailure;
    private long _lastFailure;
    private string _error = string.Empty;
    private bool _onlyFailures;

    internal Job(JobKind kind, string subject, string service, TimeProvider time)
    {
        Kind = kind;
        Subject = subject;
        Service = service;
        _time = time;
        _unfinished = new UnfinishedWork(time);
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

    internal TimeProvider Time => _time;

    private long Successes => Volatile.Read(ref (Partner ?? this)._succeeded);

    /// <summary>Begins work that no caller can give up. The job is reported as failing while the work hangs.</summary>
    public JobWork Begin() => BeginRequest(isTimed: true, CancellationToken.None);

    /// <summary>Begins work for a caller. It takes no lock, and allocates nothing.</summary>
    /// <param name="isTimed">False if the request may take any time, as a blocking query does. Then only its outcome counts.</param>
    /// <param name="cancellationToken">Tells that the caller has given up.</param>
    public JobWork BeginRequest(bool isTimed, CancellationToken cancellationToken) =>
        isTimed ? new JobWork(this, _unfinished.Enter(), cancellationToken) : new JobWork(this);

    public void Succeeded() => Interlocked.Increment(ref _succeeded);

    /// <summary>Counts the age of all unfinished work from now on. Call it while a cause that is reported delays the job.</summary>
    public void Excuse() => Volatile.Write(ref _excusedAt, _time.GetTimestamp());

    /// <param name="error">Shown to operators, so it must contain no secret.</param>
    public void Failed(string error) => Failed(error, lateSince: null);

    /// <param name="error">Shown to operators, so it must contain no secret.</param>
    /// <param name="lateSince">
    /// The start of work that took too long. One stall delays all work that is under way, so that lengthens the streak only once.
    /// </param>
    internal void Failed(string error, long? lateSince)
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
                // A state was broken while its late work hung, so its report must not begin again as a new one.
                _firstFailure = Kind.IsLasting ? lateSince ?? now : now;
            }

            long streak = continuesStreak && continuesEpisode ? _streak : 0;
            bool isSameStall = streak > 0 && lateSince < _streakGrewAt;
            if (!isSameStall)
            {
                _streak = streak + 1;
                _streakGrewAt = now;
            }

            _failed++;
            _succeededAtFailure = succeeded;
            _lastFailure = now;
            _error = ReportLimits.CutError(error);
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

    /// <summary>The time for which work has been under way without an excuse.</summary>
    internal TimeSpan AgeOf(long started) => _time.GetElapsedTime(Math.Max(started, Volatile.Read(ref _excusedAt)));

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
            long streak = succeeded == _succeededAtFailure ? _streak : 0;
            int oldest = _unfinished.ReadOldestStart() is { } started ? (int)AgeOf(started).TotalSeconds : 0;

            // The error of a state that is broken anyway says more than that its next attempt hangs.
            bool isKnownBroken = Kind.IsLasting && streak > 0;
            if (oldest >= Math.Max(Kind.PatienceSeconds, HangingSecondsMin) && !isKnownBroken)
            {
                // It has the form of a lasting failure, so that a leader of 2.2 judges it too.
                return Identity() with { Lasting = true, Streak = 1, Error = HangingError, Seconds = oldest, OldestSeconds = oldest };
            }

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
                OldestSeconds = oldest,
            };
        }
    }

    private JobReport Identity() => new(Kind.Name, Subject, Service, Kind.IsLasting, Kind.IsMinor);

    private bool IsRecent(long timestamp, long now) => _time.GetElapsedTime(timestamp, now) < ReportLimits.Window;

    private int SecondsSince(long timestamp, long now) => (int)_time.GetElapsedTime(timestamp, now).TotalSeconds;
}
