using K8sConsul.Outcomes;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>The log, the metrics and the clock of a process, for the parts that need nothing else of it.</summary>
internal interface IDiagnostics
{
    ILogger Logger { get; }

    TimeProvider Time { get; }

    ProxyMetrics Metrics { get; }

    /// <summary>The jobs that belong to no single service. They are in the report of each.</summary>
    JobBoard Jobs { get; }

    /// <summary>Counts and logs an exception that no input explains.</summary>
    void ReportBug(Exception failure);
}
