using System.Diagnostics;
using K8sConsul.Api.Memory;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Telemetry;

/// <summary>Tells the log, the metrics and <c>consul status</c> what has given way for lack of memory, and why.</summary>
internal static partial class PressureReporter
{
    private const string Refusing = "The heap is nearly full, so large requests and new blocking queries are refused.";

    public static void Attach(MemoryPressure pressure, MetricsRegistry registry, JobBoard jobs, ILogger logger)
    {
        Dictionary<HolderKind, Counter> counters = Enum.GetValues<HolderKind>().ToDictionary(
            static kind => kind, kind => registry.Counter("memory.gave_way", isHot: false, new MetricLabel("holder", LabelOf(kind))));
        Job job = jobs.Job(JobKinds.MemoryPressure);
        pressure.OnGaveWay = (kind, count, shortage) =>
        {
            string cause = shortage == Shortage.Write ? "a write needed the memory" : "the heap was nearly full";
            LogGaveWay(logger, LabelOf(kind), count, cause);
            job.Failed($"{Describe(kind)}, because {cause}.");
            counters[kind].Add(count);
        };
        pressure.OnFailed = failure => LogFailed(logger, failure);
        pressure.OnRefusing = isRefusing =>
        {
            if (isRefusing)
            {
                LogRefusing(logger);
            }
            else
            {
                LogRecovered(logger);
            }
        };
        jobs.Probe(JobKinds.HeapFull, () => pressure.IsRefusing ? Refusing : null);
    }

    private static string LabelOf(HolderKind kind) => kind switch
    {
        HolderKind.Cache => "cache",
        HolderKind.OldVersion => "old_version",
        HolderKind.IdleConnection => "idle_connection",
        HolderKind.Transfer => "transfer",
        HolderKind.BlockingQuery => "blocking_query",
        HolderKind.KeyWatch => "key_watch",
        _ => throw new UnreachableException(),
    };

    private static string Describe(HolderKind kind) => kind switch
    {
        HolderKind.Cache => "Cached responses were dropped",
        HolderKind.OldVersion => "Slow responses that kept replaced or deleted data in memory were ended",
        HolderKind.IdleConnection => "Idle HTTP connections were closed",
        HolderKind.Transfer => "Large responses or uploads were ended",
        HolderKind.BlockingQuery => "Blocking queries were ended",
        HolderKind.KeyWatch => "Blocking queries for keys were ended",
        _ => throw new UnreachableException(),
    };

    [LoggerMessage(2451, LogLevel.Warning, "ended requests or dropped a cache: holder={Holder} count={Count} reason=\"{Reason}\"")]
    private static partial void LogGaveWay(ILogger logger, string holder, int count, string reason);

    [LoggerMessage(2452, LogLevel.Warning, "the heap is nearly full; refusing large requests and new blocking queries")]
    private static partial void LogRefusing(ILogger logger);

    [LoggerMessage(2453, LogLevel.Information, "the heap has room again; accepting all requests")]
    private static partial void LogRecovered(ILogger logger);

    [LoggerMessage(2455, LogLevel.Error, "failed to free memory")]
    private static partial void LogFailed(ILogger logger, Exception failure);
}
