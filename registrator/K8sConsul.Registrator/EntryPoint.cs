using System.Runtime.InteropServices;
using K8sConsul.Logging;
using K8sConsul.Registrator.Commands;
using K8sConsul.Registrator.Reconciliation;
using K8sConsul.Tracing;
using Microsoft.Extensions.Logging;
using Prometheus;

namespace K8sConsul.Registrator;

/// <summary>The process <c>consul-registrator</c>. It is public because the operator's program also runs it.</summary>
public static class EntryPoint
{
    public static async Task<int> Main(string[] arguments)
    {
        // The operator's program supports event counters. Polling them would cost memory on every node.
        Prometheus.Metrics.SuppressDefaultMetrics(new SuppressDefaultMetricOptions { SuppressEventCounters = true });

        using var log = new LogHub(LogLevel.Information, json: false, TimeProvider.System);
        var sink = new StreamSink(Console.OpenStandardError());
        sink.Open();
        log.Add(sink);
        FatalExit.Register(log);

        // Never disposed: it has no timer, and a signal handler may still run after its registration was disposed.
        var stop = new CancellationTokenSource();
        using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
        using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
        var surroundings = new Surroundings(Environment.GetEnvironmentVariable, Console.Out, Console.Error, log, TimeProvider.System);
        using IDisposable? traces = TraceExport.Start("consul-registrator", Environment.MachineName, ReconcilerTrace.SourceName);
        return await RegistratorProgram.RunAsync(arguments, surroundings, stop.Token).ConfigureAwait(false);

        void End(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stop.Cancel();
        }
    }
}
