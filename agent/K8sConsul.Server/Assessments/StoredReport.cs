using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>What the leader keeps of one agent's report.</summary>
/// <param name="Parts">The agent comes first. They have only the traffic rows that give findings.</param>
internal sealed record StoredReport(IReadOnlyList<PartReport> Parts, PackedTraffic Traffic, long ClockUnixMs)
{
    /// <summary>For all reports together. Each member has an equal share, so that no sender can take the room of another.</summary>
    private const long BytesMax = 48 * 1024 * 1024;

    private const long NodeBytesMax = 1024 * 1024;

    /// <summary>An estimate for a record with its place in a list, without the texts.</summary>
    private const int RecordBytes = 112;

    private const int StringBytes = 24;

    /// <summary>Keeps what fits into the sender's share: first what degrades, then the other parts, notices, facts and traffic.</summary>
    /// <param name="parts">Clean, and the agent first.</param>
    public static StoredReport Of(IReadOnlyList<PartReport> parts, long clockUnixMs, int members)
    {
        long left = Math.Min(NodeBytesMax, BytesMax / Math.Max(1, members));
        var kept = new HashSet<object>(ReferenceEqualityComparer.Instance) { parts[0] };
        foreach (PartReport part in parts.Where(static part => part.SilentSeconds > 0 || part.Jobs.Any(JobRules.IsFailing)))
        {
            Keep([part], SizeOf);
            Keep(part.Jobs.Where(JobRules.IsFailing), SizeOf);
        }

        Keep(parts, SizeOf);
        Keep(parts.SelectMany(static part => part.Jobs), SizeOf);
        Keep(parts.SelectMany(static part => part.Facts), SizeOf);
        Keep(parts.SelectMany(static part => part.Traffic).Where(FindingRules.Concerns), SizeOf);
        PartReport[] stored =
        [
            .. parts.Where(kept.Contains).Select(part => part with
            {
                Jobs = JobReport.Shortened(part.Jobs, Kept(part.Jobs)),
                Facts = Kept(part.Facts),
                Traffic = Kept(part.Traffic),
            }),
        ];
        return new StoredReport(stored, PackedTraffic.Of(parts, left), clockUnixMs);

        void Keep<T>(IEnumerable<T> items, Func<T, int> sizeOf)
            where T : class
        {
            foreach (T item in items)
            {
                int size = sizeOf(item);
                if (size <= left && kept.Add(item))
                {
                    left -= size;
                }
            }
        }

        T[] Kept<T>(IReadOnlyList<T> items)
            where T : class => items.Any(kept.Contains) ? [.. items.Where(kept.Contains)] : [];
    }

    private static int SizeOf(PartReport part) => SizeOf(part.Kind, part.Service, part.ProxyId);

    private static int SizeOf(JobReport job) => SizeOf(job.Name, job.Subject, job.Service, job.Error);

    private static int SizeOf(PartFact fact) => SizeOf(fact.Kind, fact.Name, fact.Value, fact.Error);

    private static int SizeOf(TrafficRow row) => RecordBytes + (row.Latency.Length * sizeof(long))
        + SizeOf(row.Key.Source, row.Key.Destination, row.Key.Route, row.Key.Target, row.Key.Subset);

    private static int SizeOf(params ReadOnlySpan<string> texts)
    {
        int size = RecordBytes;
        foreach (string text in texts)
        {
            size += text.Length == 0 ? 0 : StringBytes + (text.Length * sizeof(char));
        }

        return size;
    }
}
