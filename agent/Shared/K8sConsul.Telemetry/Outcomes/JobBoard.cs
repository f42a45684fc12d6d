using K8sConsul.Timing;

namespace K8sConsul.Outcomes;

/// <summary>
/// The jobs and the traffic of one part: an agent, or a service that a proxy serves. Callers get a handle once, and count without a
/// lookup. Handles only count upwards; the board finds the counts of the last minute by subtracting a sample that it took earlier.
/// </summary>
public sealed class JobBoard
{
    /// <summary>A traffic counter is forgotten when it has counted nothing for this long, or at the latest for twice as long.</summary>
    public static readonly TimeSpan IdleTime = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan _sampleInterval = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time;
    private readonly Lock _gate = new();

    // Guarded by _gate. There is always a sample, and the oldest comes first.
    private readonly Dictionary<(string Kind, string Subject), Job> _jobs = [];
    private readonly Dictionary<TrafficKey, TrafficCounter> _traffic = [];
    private readonly Dictionary<string, JobTotals> _removed = new(StringComparer.Ordinal);
    private readonly List<Sample> _samples;
    private Sample _swept;
    private int _sweeps;

    public JobBoard(TimeProvider time)
    {
        _time = time;
        _swept = new Sample(time.GetTimestamp(), [], []);
        _samples = [_swept];
    }

    /// <summary>
    /// How often idle counters and jobs were forgotten. Their holders must then get them again: a handle may be gone, or may be the shared
    /// one of a board that is no longer full.
    /// </summary>
    public int Sweeps => Volatile.Read(ref _sweeps);

    /// <summary>Creates a board that nobody reads, for components that run without an agent.</summary>
    public static JobBoard Unread() => new(StoppedClock.Instance);

    /// <summary>Gets or adds a job. On a full board, all further subjects of a kind share one.</summary>
    /// <param name="service">The service that the subject reveals, if any.</param>
    public Job Job(JobKind kind, string subject = "", string service = "")
    {
        subject = ReportLimits.Cut(subject, ReportLimits.NameLengthMax);
        lock (_gate)
        {
            if (subject.Length > 0 && _jobs.Count >= ReportLimits.CountersMax && !_jobs.ContainsKey((kind.Name, subject)))
            {
                subject = ReportLimits.Other;
                service = string.Empty;
            }

            if (!_jobs.TryGetValue((kind.Name, subject), out Job? job))
            {
                job = new Job(kind, subject, service, _time);
                _jobs.Add((kind.Name, subject), job);
            }

            return job;
        }
    }

    /// <summary>
    /// Gets or adds a job for another kind of failure of the same requests. It uses the successes of <paramref name="job"/>, so that a
    /// request is counted only once.
    /// </summary>
    public Job PartnerOf(Job job, JobKind kind)
    {
        // The sweep must not see a partner without its link, and may have forgotten the job since the caller got it.
        lock (_gate)
        {
            Job partner = Job(kind, job.Subject, job.Service);
            partner.Partner ??= Job(job.Kind, job.Subject, job.Service);
            return partner;
        }
    }

    /// <summary>Adds a job whose outcome is polled whenever the board is read.</summary>
    /// <param name="error">Returns null if all is well. It must be cheap and thread-safe, and must not throw.</param>
    public void Probe(JobKind kind, Func<string?> error, string subject = "") => Job(kind, subject).Probe = error;

    /// <summary>Forgets a job that no longer exists. What its handle counts from now on is not reported.</summary>
    public void Remove(JobKind kind, string subject = "")
    {
        lock (_gate)
        {
            // A subject without a job of its own may have failed on a full board. The others there fail again if they still do.
            if (_jobs.Remove((kind.Name, ReportLimits.Cut(subject, ReportLimits.NameLengthMax)), out Job? job)
                || _jobs.Remove((kind.Name, ReportLimits.Other), out job))
            {
                KeepTotals(job);
            }
        }
    }

    /// <summary>Removes all jobs of a kind but those with these subjects.</summary>
    public void Retain(JobKind kind, IEnumerable<string> subjects)
    {
        var kept = subjects.Select(static subject => ReportLimits.Cut(subject, ReportLimits.NameLengthMax))
            .ToHashSet(StringComparer.Ordinal);
        foreach (Job job in Jobs().Where(job => job.Kind == kind && !kept.Contains(job.Subject)))
        {
            Remove(kind, job.Subject);
        }
    }

    /// <summary>Gets or adds a counter. On a full board, all further keys of a direction share one.</summary>
    public TrafficCounter Traffic(TrafficKey key)
    {
        lock (_gate)
        {
            if (_traffic.Count >= ReportLimits.CountersMax && !_traffic.ContainsKey(key))
            {
                key = key.AsOther();
            }

            if (!_traffic.TryGetValue(key, out TrafficCounter? counter))
            {
                counter = new TrafficCounter();
                _traffic.Add(key, counter);
            }

            return counter;
        }
    }

    /// <summary>The outcomes of each of <see cref="JobKinds.All"/> since the start. They never fall.</summary>
    public IReadOnlyList<JobTotals> Totals()
    {
        lock (_gate)
        {
            var totals = new Dictionary<string, JobTotals>(_removed, StringComparer.Ordinal);
            foreach (Job job in _jobs.Values)
            {
                totals[job.Kind.Name] = job.Totals().Plus(totals.GetValueOrDefault(job.Kind.Name));
            }

            return [.. JobKinds.All.Select(kind => totals.GetValueOrDefault(kind.Name) with { Kind = kind })];
        }
    }

    /// <summary>
    /// The jobs with failures, and the traffic, of the last minute. The board has no timer, so call this at least every ten seconds.
    /// </summary>
    public (IReadOnlyList<JobReport> Jobs, IReadOnlyList<TrafficRow> Traffic) Read()
    {
        // Outside the lock, because a probe may take a lock under which its owner gets handles.
        foreach (Job job in Jobs())
        {
            if (job.Probe is { } probe)
            {
                job.Record(probe());
            }
        }

        lock (_gate)
        {
            long now = _time.GetTimestamp();
            Advance(now);
            Sample start = _samples[0];
            int seconds = Math.Max(1, (int)Math.Round(_time.GetElapsedTime(start.Time, now).TotalSeconds));
            return (JobsSince(start), TrafficSince(start, seconds));
        }
    }

    private Job[] Jobs()
    {
        lock (_gate)
        {
            return [.. _jobs.Values];
        }
    }

    private void Advance(long now)
    {
        while (_samples.Count > 1 && _time.GetElapsedTime(_samples[0].Time, now) > ReportLimits.Window)
        {
            _samples.RemoveAt(0);
        }

        if (_time.GetElapsedTime(_swept.Time, now) >= IdleTime)
        {
            ForgetIdleTraffic();
            ForgetIdleJobs();
            _swept = TakeSample(now);
            Interlocked.Increment(ref _sweeps);
        }

        if (_time.GetElapsedTime(_samples[^1].Time, now) >= _sampleInterval)
        {
            _samples.Add(TakeSample(now));
        }
    }

    private Sample TakeSample(long now) => new(
        now,
        _jobs.Values.ToDictionary(static job => job, static job => job.Totals()),
        _traffic.Values.ToDictionary(static counter => counter, static counter => counter.Since(before: null)));

    /// <summary>A concurrent count may be lost, but only on a counter that had been idle for minutes.</summary>
    private void ForgetIdleTraffic()
    {
        foreach ((TrafficKey key, TrafficCounter counter) in _traffic)
        {
            if (_swept.Traffic.TryGetValue(counter, out long[]? before) && counter.Since(before) is null)
            {
                _traffic.Remove(key);
            }
        }
    }

    private void ForgetIdleJobs()
    {
        // Partners share their successes, so one stays as long as the other.
        Job[] idle =
        [
            .. _jobs.Values.Where(static job => job.Kind.IsForgottenWhenIdle)
                .GroupBy(static job => job.Partner ?? job)
                .Where(partners => partners.All(job => _swept.Jobs.TryGetValue(job, out JobTotals before) && job.Totals() == before))
                .SelectMany(static partners => partners),
        ];
        foreach (Job job in idle)
        {
            _jobs.Remove((job.Kind.Name, job.Subject));
            KeepTotals(job);
        }
    }

    private void KeepTotals(Job job) => _removed[job.Kind.Name] = job.Totals().Plus(_removed.GetValueOrDefault(job.Kind.Name));

    /// <summary>Takes the kinds in turn, so that many failing jobs of one kind do not hide another kind.</summary>
    private IReadOnlyList<JobReport> JobsSince(Sample start)
    {
        JobReport[] all =
        [
            .. _jobs.Values
                .Select(job => job.Report(start.Jobs.GetValueOrDefault(job)))
                .OfType<JobReport>()
                .GroupBy(static report => report.Name, StringComparer.Ordinal)
                .SelectMany(static kind => kind.OrderByDescending(static report => report.Streak).Index())
                .OrderBy(static ranked => ranked.Index)
                .Select(static ranked => ranked.Item),
        ];
        return JobReport.Shortened(all, [.. all.Take(ReportLimits.JobsMax)]);
    }

    /// <summary>The busiest keys get a row each. The others are added up, in one row for each direction.</summary>
    private TrafficRow[] TrafficSince(Sample start, int seconds)
    {
        var active = new List<(TrafficKey Key, long[] Counts)>();
        foreach ((TrafficKey key, TrafficCounter counter) in _traffic)
        {
            if (counter.Since(start.Traffic.GetValueOrDefault(counter)) is { } counts)
            {
                active.Add((key, counts));
            }
        }

        var rows = new Dictionary<TrafficKey, long[]>();
        foreach ((TrafficKey own, long[] counts) in active.OrderByDescending(static row => TrafficCounter.CallsIn(row.Counts)))
        {
            TrafficKey key = rows.Count < ReportLimits.TrafficRowsMax - 2 ? own : own.AsOther();
            rows[key] = rows.TryGetValue(key, out long[]? sum) ? [.. sum.Zip(counts, static (left, right) => left + right)] : counts;
        }

        return [.. rows.Select(row => TrafficCounter.RowOf(row.Key, row.Value) with { Seconds = seconds })];
    }

    private sealed record Sample(long Time, Dictionary<Job, JobTotals> Jobs, Dictionary<TrafficCounter, long[]?> Traffic);
}
