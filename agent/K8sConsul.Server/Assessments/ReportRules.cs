using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Assessments;

/// <summary>What a receiver keeps of a report. An agent applies these rules to its proxies, and the leader applies them again.</summary>
public static class ReportRules
{
    /// <summary>Far above any real count of a minute, and low enough that no sum overflows.</summary>
    private const long CountMax = 1L << 36;

    private const int SecondsMax = int.MaxValue / 2;

    public static bool IsAgent(string kind) => kind is PartReport.Agent or PartReport.Server;

    public static bool IsGateway(string kind) => kind
        is ServiceKinds.ApiGateway or ServiceKinds.IngressGateway or ServiceKinds.MeshGateway or ServiceKinds.TerminatingGateway;

    public static bool IsProxy(string kind) => kind is ServiceKinds.Sidecar || IsGateway(kind);

    /// <summary>The <see cref="PartReport.Service"/> of a registered proxy.</summary>
    public static string ReportedName(ServiceRecord proxy) =>
        proxy is { Kind: ServiceKinds.Sidecar, Proxy: { } sidecar } ? sidecar.DestinationServiceName : proxy.Service;

    /// <summary>The name that ACL rules see in <c>name@datacenter</c> or <c>name@peer</c>.</summary>
    public static string ServiceOf(string name) => name.IndexOf('@', StringComparison.Ordinal) is >= 0 and int at ? name[..at] : name;

    /// <summary>
    /// Bounds every list, text and number, replaces control characters, and drops the traffic rows in which the sender has no part.
    /// </summary>
    public static PartReport Clean(PartReport part) => part with
    {
        Service = Name(part.Service),
        ProxyId = Name(part.ProxyId),
        Instance = Name(part.Instance),
        NotReady = Text(part.NotReady),
        SilentSeconds = Seconds(part.SilentSeconds),
        Jobs = Cleaned(part.Jobs, ReportLimits.JobsMax, Clean),
        Traffic = Cleaned(part.Traffic, ReportLimits.TrafficRowsMax, row => IsOwn(row.Key, part) ? Clean(row) : null),
        Facts = Cleaned(part.Facts, IsGateway(part.Kind) ? ReportLimits.FactsMax : 0, Clean),
    };

    private static bool IsOwn(TrafficKey key, PartReport part) =>
        IsProxy(part.Kind) && string.Equals(key.Inbound ? key.Destination : key.Source, part.Service, StringComparison.Ordinal);

    private static JobReport Clean(JobReport job) => job with
    {
        Name = Name(job.Name),
        Subject = Name(job.Subject),
        Service = Name(job.Service),
        Succeeded = Count(job.Succeeded),
        Failed = Count(job.Failed),
        Streak = Count(job.Streak),
        Error = Text(job.Error),
        Seconds = Seconds(job.Seconds),
        QuietSeconds = Seconds(job.QuietSeconds),
        OldestSeconds = Seconds(job.OldestSeconds),
    };

    private static TrafficRow Clean(TrafficRow row)
    {
        TrafficKey key = row.Key;
        var cleaned = new TrafficKey(
            key.Inbound, Name(key.Source), Name(key.Destination), Name(key.Route), Name(key.Target), Name(key.Subset));
        return new TrafficRow(cleaned, Count(row.Succeeded), Count(row.ApplicationErrors), Count(row.Denied), Count(row.Failed))
        {
            Limited = Math.Min(Count(row.Limited), Count(row.Denied)),
            Seconds = Math.Max(1, Seconds(row.Seconds)),
            Latency = Array.ConvertAll(row.Latency[..Math.Min(row.Latency.Length, LatencyBuckets.Count)], Count),
        };
    }

    private static PartFact Clean(PartFact fact) => new(Name(fact.Kind), Name(fact.Name), Name(fact.Value), Text(fact.Error));

    /// <summary>JSON can put null into a list of any type.</summary>
    private static T[] Cleaned<T>(IReadOnlyList<T?> items, int countMax, Func<T, T?> clean)
        where T : class => items.Count == 0 ? [] : [.. items.OfType<T>().Take(countMax).Select(clean).OfType<T>()];

    private static long Count(long count) => Math.Clamp(count, 0, CountMax);

    private static int Seconds(int seconds) => Math.Clamp(seconds, 0, SecondsMax);

    private static string Name(string name) => Printable(ReportLimits.Cut(name, ReportLimits.NameLengthMax));

    private static string Text(string text) => Printable(ReportLimits.Cut(text, ReportLimits.ErrorLengthMax));

    /// <summary>The texts end up on operators' terminals.</summary>
    private static string Printable(string text) => text.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? string.Concat(text.Select(static letter => char.IsControl(letter) ? ' ' : letter))
        : text;
}
