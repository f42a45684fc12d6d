using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Reporting;

/// <summary>
/// Finds the requests that callers keep repeating without success, and counts them as failures of a job. One such request is its
/// caller's mistake, but a program that repeats it is broken. It is thread-safe.
/// </summary>
/// <remarks>Anybody can send such requests, so the kind must be minor, and all work and memory are bounded.</remarks>
internal sealed class RepeatedFailures(JobKind kind, JobBoard jobs, TimeProvider time)
{
    private const int NotesPerSecondMax = 50;

    private const int RunsMax = 64;

    /// <summary>Leaves room in the agent's report for other jobs.</summary>
    private const int ReportedMax = 4;

    private const int RepeatsMin = 5;

    /// <summary>Longer than a service takes to restart, or a new token to arrive.</summary>
    private static readonly TimeSpan _spanMin = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan _pauseMax = TimeSpan.FromSeconds(40);

    private readonly Lock _gate = new();

    // Guarded by _gate.
    private readonly Dictionary<string, Run> _runs = new(StringComparer.Ordinal);

    // The second whose notes are counted. A race between threads only admits a few more.
    private long _second;
    private int _notes;

    /// <summary>Call it before making the texts for <see cref="Note"/>. Beyond the limit, it takes no lock and only reads.</summary>
    public bool TryAdmit()
    {
        long second = time.GetTimestamp() / time.TimestampFrequency;
        if (Volatile.Read(ref _second) != second)
        {
            Volatile.Write(ref _second, second);
            Volatile.Write(ref _notes, 0);
        }

        return Volatile.Read(ref _notes) < NotesPerSecondMax && Interlocked.Increment(ref _notes) <= NotesPerSecondMax;
    }

    /// <param name="subject">See <see cref="Job.Subject"/>.</param>
    /// <param name="request">Equal for the requests that repeat each other.</param>
    /// <param name="error">Shown to operators, so it must contain no secret.</param>
    public void Note(string subject, string request, string error)
    {
        if (Repeats(ReportLimits.CutError(request)))
        {
            jobs.Job(kind, subject).Observed(error);
        }
    }

    private bool Repeats(string request)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            if (!_runs.TryGetValue(request, out Run? run) || IsOver(run, now))
            {
                MakeRoom(now);
                run = new Run(now);
                _runs[request] = run;
            }

            run.Count++;
            run.Last = now;
            if (!run.IsReported && run.Count >= RepeatsMin && time.GetElapsedTime(run.First, now) >= _spanMin)
            {
                run.IsReported = _runs.Values.Count(other => other.IsReported && !IsOver(other, now)) < ReportedMax;
            }

            return run.IsReported;
        }
    }

    /// <summary>Forgets the rarest request, so that a stream of different ones does not displace one that is repeated.</summary>
    private void MakeRoom(long now)
    {
        if (_runs.Count < RunsMax)
        {
            return;
        }

        string rarest = string.Empty;
        (long Count, long Last) least = (long.MaxValue, 0);
        foreach ((string request, Run run) in _runs)
        {
            long count = IsOver(run, now) ? 0 : run.Count;
            if (count < least.Count || (count == least.Count && run.Last < least.Last))
            {
                rarest = request;
                least = (count, run.Last);
            }
        }

        _runs.Remove(rarest);
    }

    private bool IsOver(Run run, long now) => time.GetElapsedTime(run.Last, now) > _pauseMax;

    private sealed class Run(long first)
    {
        public long First { get; } = first;

        public long Last { get; set; }

        public long Count { get; set; }

        public bool IsReported { get; set; }
    }
}
