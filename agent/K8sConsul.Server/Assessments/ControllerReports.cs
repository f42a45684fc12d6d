using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>
/// The last reports of controllers, and which of them have fallen silent. An agent has one for its registrator, and the leader has one
/// for service sync and the operator. It is thread-safe.
/// </summary>
/// <remarks>Its time passes only in <see cref="Tick"/>, so an agent that was paused does not blame its controllers.</remarks>
public sealed class ControllerReports
{
    public const int BodyBytesMax = 64 * 1024;

    /// <summary>For each kind of controller, and apart for weak tokens, so that they cannot take the room of the others.</summary>
    private const int SendersMax = 16;

    private const int ProcessesMax = 4;

    private const int JobsMax = 8;

    /// <summary>How long a controller may fail, which is enough for its own start and for a restart of the API server.</summary>
    private const int GraceSeconds = 20;

    private static readonly TimeSpan _silentAfter = TimeSpan.FromSeconds(30);

    /// <summary>A registrator's container may start well after that of its agent.</summary>
    private static readonly TimeSpan _firstReportWithin = TimeSpan.FromSeconds(60);

    /// <summary>Kubernetes restarts a crashing container at least every five minutes, so after this time the controller is gone.</summary>
    private static readonly TimeSpan _forgottenAfter = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();

    // Guarded by _gate. The sender that reported last comes last.
    private readonly List<Sender> _senders = [];
    private TimeSpan _now;
    private (TimeSpan First, TimeSpan Last)? _refusedSync;

    /// <summary>Whether this agent always has a registrator, so that one which never reports, or has stopped, is silent too.</summary>
    public bool ExpectsRegistrator { get; init; }

    /// <summary>Whether the expected registrator has shown in another way that it works. One of 2.2 sends no reports.</summary>
    public Func<bool> HasSynced { get; init; } = static () => false;

    /// <param name="report">Authorized for its kind.</param>
    /// <param name="mayDegrade">False for a token such as any application has. Its failures give notices.</param>
    public void Put(PartReport report, bool mayDegrade)
    {
        report = ReportRules.Clean(report);
        JobReport[] own = [.. report.Jobs.Where(job => JobKinds.Find(job.Name) is not { } kind || kind.Controller == report.Kind)];
        lock (_gate)
        {
            Sender sender = Take(report.Kind, report.Service, mayDegrade);
            if (report.Leaving && own.Length == 0 && !ExpectsRegistrator)
            {
                return;
            }

            if (Array.TrueForAll(own, IsNotice))
            {
                sender.WellAt = _now;
            }

            // A process that fails at each start is young, but its controller has been failing for longer.
            int unwell = SecondsSince(sender.WellAt);
            JobReport[] jobs =
                [.. own.Take(JobsMax).Select(job => IsNotice(job) ? job : job with { Seconds = Math.Max(job.Seconds, unwell) })];
            sender.Processes.RemoveAll(process => process.Instance == report.Instance);
            if (sender.Processes.Count == ProcessesMax)
            {
                sender.Processes.RemoveAt(0);
            }

            sender.Processes.Add(new Process(report.Instance, jobs, _now, report.Leaving));
            _senders.Add(sender);
        }
    }

    /// <summary>ACLs have refused a report of service sync. Anybody may have sent it, so it gives a notice with none of its text.</summary>
    public void NoteRefusedSync()
    {
        lock (_gate)
        {
            _refusedSync = (RecentRefusals()?.First ?? _now, _now);
        }
    }

    /// <summary>Nothing restarts a registrator on a Docker host for certain, so one that may degrade is never forgotten.</summary>
    public void Tick(TimeSpan interval)
    {
        lock (_gate)
        {
            _now += interval;
            _senders.RemoveAll(sender =>
                sender is not { Kind: ControllerKinds.Registrator, MayDegrade: true } && _now - sender.Last.HeardAt > _forgottenAfter);
        }
    }

    /// <returns>The jobs that have been failing for longer than their grace. Silence is one of them.</returns>
    public IReadOnlyList<JobReport> Read()
    {
        lock (_gate)
        {
            if (_senders.Count == 0 && ExpectsRegistrator && _now > _firstReportWithin && !HasSynced())
            {
                return [Silence(JobKinds.RegistratorSilent, "it has not reported since the agent started", TimeSpan.Zero)];
            }

            IEnumerable<JobReport> jobs = _senders.SelectMany(JobsOf, AsShown).Concat(Refusals());
            return [.. jobs.Where(static job => job.Seconds >= GraceSeconds || IsNotice(job))];
        }
    }

    /// <summary>It is no failure of the controller, so it needs no grace, and must not use up that of a later failure.</summary>
    private static bool IsNotice(JobReport job) => JobKinds.Find(job.Name) is { IsMinor: true };

    private (TimeSpan First, TimeSpan Last)? RecentRefusals() => _now - _refusedSync?.Last <= _silentAfter ? _refusedSync : null;

    private IEnumerable<JobReport> Refusals()
    {
        if (RecentRefusals() is (var first, var last))
        {
            const string Error = "ACLs refuse its requests: give it a token";
            int seconds = (int)(last - first).TotalSeconds;
            yield return new JobReport(JobKinds.ServiceSync.Name, Lasting: true, Streak: 1, Error: Error, Seconds: seconds, Minor: true);
        }
    }

    private static JobReport AsShown(Sender sender, JobReport job) => job with
    {
        Subject = ReportLimits.Cut($"{sender.Name} {job.Subject}".Trim(), ReportLimits.NameLengthMax),
        Minor = job.Minor || !sender.MayDegrade,
    };

    /// <summary>Removes the sender from the list, or makes room for a new one.</summary>
    private Sender Take(string kind, string name, bool mayDegrade)
    {
        List<Sender> alike = _senders.FindAll(sender => sender.Kind == kind && sender.MayDegrade == mayDegrade);
        if (alike.Find(sender => sender.Name == name) is { } known)
        {
            _senders.Remove(known);
            return known;
        }

        if (alike.Count == SendersMax)
        {
            _senders.Remove(alike[0]);
        }

        return new Sender(kind, name, mayDegrade) { WellAt = _now };
    }

    private IEnumerable<JobReport> JobsOf(Sender sender)
    {
        // What the operator has set up works without it, or stays broken.
        if (sender.Kind == ControllerKinds.Operator)
        {
            return sender.Last.Jobs;
        }

        List<Process> running = sender.Processes.FindAll(process => !process.HasEnded && _now - process.HeardAt <= _silentAfter);
        if (running.Count > 0)
        {
            return running.SelectMany(static process => process.Jobs);
        }

        JobKind kind = sender.Kind == ControllerKinds.Registrator ? JobKinds.RegistratorSilent : JobKinds.ServiceSyncSilent;
        string error = sender.Last.Jobs is [var last, ..] ? $"its last error was: {last.Error}" : "its last report had no error";
        return [Silence(kind, error, sender.WellAt)];
    }

    private JobReport Silence(JobKind kind, string error, TimeSpan since) =>
        new(kind.Name, Lasting: true, Streak: 1, Error: ReportLimits.CutError(error), Seconds: SecondsSince(since));

    private int SecondsSince(TimeSpan time) => (int)(_now - time).TotalSeconds;

    /// <summary>One controller, which outlasts its processes.</summary>
    private sealed class Sender(string kind, string name, bool mayDegrade)
    {
        public string Kind => kind;

        public string Name => name;

        public bool MayDegrade => mayDegrade;

        /// <summary>The time of its last report without a failure, or else of its first report.</summary>
        public TimeSpan WellAt { get; set; }

        /// <summary>Never empty while the sender is listed. The one that reported last comes last.</summary>
        public List<Process> Processes { get; } = [];

        public Process Last => Processes[^1];
    }

    private sealed record Process(string Instance, JobReport[] Jobs, TimeSpan HeardAt, bool HasEnded);
}
