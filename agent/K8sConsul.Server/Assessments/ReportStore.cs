using K8sConsul.Gossip;
using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>
/// The last report of each live member, in the memory of the leader. Each term of leadership has a new store. It is thread-safe.
/// </summary>
internal sealed class ReportStore(TimeProvider time)
{
    private readonly long _started = time.GetTimestamp();
    private readonly Lock _gate = new();

    // Guarded by _gate, by node name.
    private readonly Dictionary<string, Arrival> _reports = new(StringComparer.Ordinal);
    private Dictionary<string, long> _expectedSince = new(StringComparer.Ordinal);

    /// <summary>Service sync and the operator, which belong to no node.</summary>
    public ControllerReports Controllers { get; } = new();

    public bool IsSettling => time.GetElapsedTime(_started) < ReportSchedule.SettlingTime;

    public static string KindOf(Member member) => IsServer(member) ? PartReport.Server : PartReport.Agent;

    public ReportReceipt Put(string node, StoredReport report, int members)
    {
        TimeSpan interval = ReportSchedule.IntervalFor(members);
        lock (_gate)
        {
            _reports[node] = new Arrival(report, time.GetTimestamp(), ReportSchedule.LifetimeFor(interval));
        }

        return new ReportReceipt((int)interval.TotalSeconds, (int)time.GetElapsedTime(_started).TotalSeconds);
    }

    /// <summary>Notes since when each member should report, and forgets those that are gone. Call it every few seconds.</summary>
    public void Follow(MemberList members)
    {
        bool arrive = ReportsArrive(members);
        long now = time.GetTimestamp();
        lock (_gate)
        {
            Dictionary<string, long> known = _expectedSince;
            _expectedSince = members.All.Where(member => arrive && IsLive(member) && SendsReports(member))
                .ToDictionary(static member => member.Name, member => known.GetValueOrDefault(member.Name, now), StringComparer.Ordinal);
            foreach (string node in _reports.Keys.Where(node => members.Find(node) is not { } member || !Runs(member)).ToArray())
            {
                _reports.Remove(node);
            }
        }
    }

    /// <summary>Members that have stopped, left or are stopping are not included, because gossip already tells of them.</summary>
    public Evidence Evidence(MemberList members)
    {
        bool arrive = ReportsArrive(members);
        IReadOnlyList<JobReport> ofControllers = Controllers.Read();
        lock (_gate)
        {
            List<NodeEvidence> nodes =
                [.. members.All.Where(Runs).Select(member => Current(member) ?? Missing(member, arrive)).OfType<NodeEvidence>()];
            if (ofControllers.Count > 0)
            {
                nodes.Add(new NodeEvidence(Node: string.Empty, [new PartReport("controller") { Jobs = ofControllers }]));
            }

            return new Evidence(nodes, time.GetElapsedTime(_started));
        }
    }

    public PackedTraffic[] Traffic()
    {
        lock (_gate)
        {
            return [.. _reports.Values.Where(IsCurrent).Select(static arrival => arrival.Report.Traffic)];
        }
    }

    private static bool IsLive(Member member) => member.Status == MemberStatus.Alive && !RestartTags.IsStopping(member);

    private static bool IsServer(Member member) => member.Tag("role") == ConsulTags.ServerRole;

    private static bool SendsReports(Member member) => ReportSchedule.IsKnownTo(member.Tag(ConsulTags.ReleaseTag));

    /// <summary>A server of an earlier release does not pass on the reports of the agents that use it.</summary>
    private static bool ReportsArrive(MemberList members) => members.All.Where(IsServer).Where(IsLive).All(SendsReports);

    /// <summary>Gossip takes a member for failed whenever the others cannot reach it. Its report can say that it runs.</summary>
    private bool Runs(Member member) => IsLive(member)
        || (member.Status == MemberStatus.Failed
            && _reports.TryGetValue(member.Name, out Arrival arrival)
            && IsCurrent(arrival)
            && arrival.Report.Parts.Any(static part => part.Jobs.Any(static job => job.Name == JobKinds.AdvertisedAddress.Name)));

    private bool IsCurrent(Arrival arrival) => time.GetElapsedTime(arrival.Time) <= arrival.Lifetime;

    private NodeEvidence? Current(Member member)
    {
        if (!_reports.TryGetValue(member.Name, out Arrival arrival) || !IsCurrent(arrival))
        {
            return null;
        }

        // The age is monotonic, so all offsets change together when the leader's own clock jumps.
        TimeSpan age = time.GetElapsedTime(arrival.Time);
        TimeSpan offset = DateTimeOffset.FromUnixTimeMilliseconds(arrival.Report.ClockUnixMs) - time.GetUtcNow() + age;
        return new NodeEvidence(member.Name, arrival.Report.Parts, age, offset);
    }

    /// <returns>Null while the member still has time for its first report.</returns>
    private NodeEvidence? Missing(Member member, bool reportsArrive)
    {
        if (!reportsArrive || !SendsReports(member))
        {
            return new NodeEvidence(member.Name, [new PartReport(KindOf(member), Unreported: true)]);
        }

        // A member that has reported to this leader needs no more time to find it.
        bool hasReported = _reports.TryGetValue(member.Name, out Arrival last);
        bool isExpected = _expectedSince.TryGetValue(member.Name, out long since);
        bool hasSettled = (hasReported && last.Time >= since) || time.GetElapsedTime(since) >= ReportSchedule.SettlingTime;
        if (!isExpected || !hasSettled)
        {
            return null;
        }

        TimeSpan silence = time.GetElapsedTime(hasReported ? last.Time : since);
        return new NodeEvidence(member.Name, [new PartReport(KindOf(member), SilentSeconds: (int)silence.TotalSeconds)]);
    }

    private readonly record struct Arrival(StoredReport Report, long Time, TimeSpan Lifetime);
}
