using System.Text.Json;
using K8sConsul.Clustering.Sync;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;

namespace K8sConsul.Agent.Reporting;

/// <summary>The last report of each proxy process on this node, and which proxies have fallen silent. It is thread-safe.</summary>
/// <param name="local">The present registrations.</param>
internal sealed class ProxyReports(Func<LocalSnapshot> local, TimeProvider time)
{
    /// <summary>How often <see cref="Tick"/> is called.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(2);

    /// <summary>Four reports of a proxy. Silence is counted in ticks, so an agent that was paused does not blame its proxies.</summary>
    private const int SilentTicks = 10;

    /// <summary>Per registration, or per service without one. A further process replaces the one that reported longest ago.</summary>
    private const int ProcessesMax = 16;

    /// <summary>For the reports of those processes together, so that one service cannot take the room of the others.</summary>
    private const int SenderBytesMax = 2 * ReportLimits.PartBytesMax;

    /// <summary>The jobs that a full agent still keeps of a registered proxy.</summary>
    private const int JobsMin = 2;

    /// <summary>For the bodies of all reports. From half of it on, traffic is left out.</summary>
    private const int BytesMax = 16 * 1024 * 1024;

    /// <summary>What an entry costs if its body is smaller.</summary>
    private const int EntryBytesMin = 1024;

    /// <summary>How long proxies have to recover from the absence of this agent. It must first join the servers.</summary>
    private const int StartSeconds = 30;

    private readonly long _started = time.GetTimestamp();
    private readonly Lock _gate = new();

    // Guarded by _gate. In each list, the process that reported last comes last.
    private readonly Dictionary<(string Service, string ProxyId), List<Entry>> _senders = [];
    private Dictionary<string, long> _registeredAt = new(StringComparer.Ordinal);
    private long _ticks;
    private long _bytes;

    /// <summary>The proxy that has this ID, as a report without jobs; null if there is none.</summary>
    public PartReport? Registration(string proxyId) => RegistrationIn(local(), proxyId);

    /// <param name="report">Clean and authorized.</param>
    /// <param name="bodyBytes">Stands for the memory that the report takes. At most <see cref="ReportLimits.PartBytesMax"/>.</param>
    /// <returns>False if there is no room for it.</returns>
    public bool TryPut(PartReport report, int bodyBytes)
    {
        // An ID that nobody has registered makes no room of its own.
        bool isRegistered = IsRegistered(local(), (report.Service, report.ProxyId));
        lock (_gate)
        {
            (string, string) key = (report.Service, isRegistered ? report.ProxyId : string.Empty);
            (string, string) formerKey = (report.Service, isRegistered ? string.Empty : report.ProxyId);
            if (formerKey != key && _senders.TryGetValue(formerKey, out List<Entry>? former))
            {
                // The proxy was registered or deregistered since its last report.
                Remove(former, entry => entry.Report.Instance == report.Instance);
            }

            List<Entry> processes = _senders.GetValueOrDefault(key) ?? [];
            Entry? before = processes.Find(entry => entry.Report.Instance == report.Instance);
            Remove(processes, entry => entry == before);
            if (report.Leaving)
            {
                return true;
            }

            while (processes.Count == ProcessesMax || processes.Sum(static entry => entry.Bytes) + bodyBytes > SenderBytesMax)
            {
                Entry oldest = processes[0];
                Remove(processes, entry => entry == oldest);
            }

            if (Fit(report, bodyBytes, isRegistered) is not ({ } kept, int bytes))
            {
                return false;
            }

            long now = time.GetTimestamp();
            processes.Add(new Entry(kept, bytes, now, _ticks, report.NotReady.Length == 0 ? null : before?.NotReadySince ?? now));
            _senders[key] = processes;
            _bytes += bytes;
            return true;
        }
    }

    /// <summary>Forgets each silent process that has no registration, or that has a successor.</summary>
    public void Tick()
    {
        LocalSnapshot services = local();
        lock (_gate)
        {
            _ticks++;
            Dictionary<string, long> known = _registeredAt;
            _registeredAt = services.Services.Values
                .Where(static service => ReportRules.IsProxy(service.Record.Kind))
                .ToDictionary(static proxy => proxy.Id, proxy => known.GetValueOrDefault(proxy.Id, _ticks), StringComparer.Ordinal);
            foreach (((string Service, string ProxyId) key, List<Entry> processes) in _senders)
            {
                Entry? newest = IsRegistered(services, key) ? processes.LastOrDefault() : null;
                Remove(processes, entry => entry != newest && IsSilent(entry));
                if (processes.Count == 0)
                {
                    _senders.Remove(key);
                }
            }
        }
    }

    public List<PartReport> Read()
    {
        LocalSnapshot services = local();
        var parts = new List<PartReport>();
        lock (_gate)
        {
            foreach (((string Service, string ProxyId) key, List<Entry> processes) in _senders)
            {
                bool isRegistered = IsRegistered(services, key);
                parts.AddRange(processes.Where(entry => !IsSilent(entry)).Select(entry => Current(entry, isRegistered)));
                if (isRegistered && processes is [.., Entry newest] && IsSilent(newest))
                {
                    parts.Add(new PartReport(newest.Report.Kind, key.Service, key.ProxyId, SilentSeconds: SecondsSince(newest.Time)));
                }
            }

            foreach ((string id, long since) in _registeredAt)
            {
                bool isOverdue = _ticks - since >= SilentTicks;
                if (isOverdue && RegistrationIn(services, id) is { } proxy && !_senders.ContainsKey((proxy.Service, id)))
                {
                    parts.Add(proxy with { Unreported = true });
                }
            }
        }

        return parts;
    }

    private static PartReport? RegistrationIn(LocalSnapshot services, string proxyId) =>
        services.TryGetService(proxyId, out LocalService? proxy) && ReportRules.IsProxy(proxy.Record.Kind)
            ? new PartReport(proxy.Record.Kind, ReportRules.ReportedName(proxy.Record), proxyId)
            : null;

    private static bool IsRegistered(LocalSnapshot services, (string Service, string ProxyId) key) =>
        RegistrationIn(services, key.ProxyId)?.Service == key.Service;

    /// <summary>A registered proxy is never refused, because other senders could otherwise make it look silent.</summary>
    /// <returns>What there is room for, and its size; null if there is no room.</returns>
    private (PartReport Report, int Bytes)? Fit(PartReport report, int bodyBytes, bool isRegistered)
    {
        if (_bytes > BytesMax / 2 && report.Traffic.Count > 0)
        {
            report = report with { Traffic = [] };
            bodyBytes = JsonSerializer.SerializeToUtf8Bytes(report, OutcomeJson.Default.PartReport).Length;
        }

        int bytes = Math.Max(bodyBytes, EntryBytesMin);
        if (_bytes + bytes <= BytesMax)
        {
            return (report, bytes);
        }

        if (!isRegistered)
        {
            return null;
        }

        JobReport[] kept = [.. report.Jobs.OrderBy(static job => job.Minor).Take(JobsMin)];
        return (report with { Jobs = JobReport.Shortened(report.Jobs, kept), Facts = [] }, EntryBytesMin);
    }

    private bool IsSilent(Entry entry) => _ticks - entry.Tick > SilentTicks;

    private int SecondsSince(long timestamp) => (int)time.GetElapsedTime(timestamp).TotalSeconds;

    private void Remove(List<Entry> processes, Predicate<Entry> match)
    {
        _bytes -= processes.FindAll(match).Sum(static entry => entry.Bytes);
        processes.RemoveAll(match);
    }

    private PartReport Current(Entry entry, bool isRegistered)
    {
        // Such a proxy gets no configuration, and no calls. That is normal while its pod terminates.
        bool isDeregistered = !isRegistered && entry.Report.ProxyId.Length > 0;
        int age = SecondsSince(entry.Time);
        IEnumerable<JobReport> jobs = entry.Report.Jobs;
        if (entry.NotReadySince is { } since)
        {
            int seconds = (int)time.GetElapsedTime(since, entry.Time).TotalSeconds;
            var ready = new JobReport(JobKinds.ProxyReady.Name, Lasting: true, Streak: 1, Error: entry.Report.NotReady, Seconds: seconds);
            jobs = jobs.Prepend(ready);
        }

        // The grace of a lasting job ends only with a report that shows it still failing.
        jobs = jobs.Select(job => job with
        {
            Minor = job.Minor || isDeregistered || IsExplainedByRestart(job, age),
            QuietSeconds = job.QuietSeconds + age,
            Seconds = job.Lasting ? job.Seconds : job.Seconds + age,
        });
        return entry.Report with { Instance = string.Empty, NotReady = string.Empty, Jobs = [.. jobs] };
    }

    /// <summary>Whether a job that needs the agent has been failing since before this agent started, a moment ago.</summary>
    private bool IsExplainedByRestart(JobReport job, int age)
    {
        int uptime = SecondsSince(_started);
        return uptime < StartSeconds && job.Seconds + age > uptime && JobKinds.Find(job.Name) is { NeedsLeader: true };
    }

    /// <summary>It is a class, so that two entries with equal content are still two.</summary>
    private sealed class Entry(PartReport report, int bytes, long arrived, long tick, long? notReadySince)
    {
        public PartReport Report => report;

        public int Bytes => bytes;

        public long Time => arrived;

        public long Tick => tick;

        public long? NotReadySince => notReadySince;
    }
}
