using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Overload;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy.Context;

/// <summary>What all services of a process share. Parts that cost memory start at their first use.</summary>
internal sealed class ProxyRuntime : IDiagnostics, IAsyncDisposable
{
    private readonly Lazy<AccessLog> _accessLog;
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ProxyRuntime(ILogger logger, TimeProvider time)
    {
        Logger = logger;
        Time = time;
        Metrics = new ProxyMetrics(time);
        Jobs = new JobBoard(time);
        Loops = new LoopOwner(logger, time, () => _failed.TrySetResult()) { Jobs = Jobs };
        Links = new LinkMonitor(time);
        Alarms = new AlarmPool(time);
        Failures = new FailureLog(logger, time);
        _accessLog = new(() => new AccessLog(this, Output, ErrorOutput));
    }

    public ILogger Logger { get; }

    public TimeProvider Time { get; }

    public Random Random { get; init; } = Random.Shared;

    public Func<Socket, IPEndPoint?> OriginalDestination { get; init; } = Transport.OriginalDestination.Of;

    /// <summary>Fails with a <see cref="SocketException"/>.</summary>
    public Func<string, Task<IPAddress[]>> LookUpHost { get; init; } =
        static host => NameResolver.Shared.ResolveAsync(host, CancellationToken.None);

    /// <summary>Where the certificates and keys that a gateway's config entries name must be.</summary>
    public IReadOnlyList<string> TlsDirectories { get; init; } = [];

    /// <summary>For each listener: the connections of outsiders that have not sent a request yet.</summary>
    public int UnusedConnectionsMax { get; init; } = 2048;

    /// <summary>For each port of an API gateway: all of its connections.</summary>
    public int AdmittedConnectionsMax { get; init; } = 16 * 1024;

    /// <summary>For each listener: the proxy's own responses that wait for their callers to read.</summary>
    public int WaitingRepliesMax { get; init; } = 4096;

    /// <summary>For all copies of requests that are on their way to mirrors.</summary>
    public ByteBudget MirrorBudget { get; } = new(16 * 1024 * 1024);

    /// <summary>For all idle HTTP/1.1 connections that stay open only because their servers have announced a long timeout.</summary>
    public ByteBudget KeepAliveBudget { get; } = new(16 * 1024 * 1024);

    /// <summary>Set before the first listener opens; null if the proxy does not have the process to itself.</summary>
    public MemoryGuard? MemoryGuard { get; set; }

    public WindowBudget Windows { get; init; } = new();

    /// <summary>Null unless the proxy can be replaced by a handover.</summary>
    public SharedSockets? SharedSockets { get; init; }

    /// <summary>How long idle HTTP/1 connections stay open. It is set before the drain if a successor has taken over.</summary>
    public TimeSpan? ReplacedIdleNotice { get; set; }

    public Stream Output { get; init; } = Stream.Null;

    public Stream ErrorOutput { get; init; } = Stream.Null;

    public ProxyMetrics Metrics { get; }

    public JobBoard Jobs { get; }

    public LoopOwner Loops { get; }

    /// <summary>Completes when a loop has failed that cannot be restarted. The proxy must then exit.</summary>
    public Task Failed => _failed.Task;

    /// <summary>Those of the service that was configured last.</summary>
    public StatsTags StatsTags { get; set; } = StatsTags.None;

    public OwnPorts OwnPorts { get; } = new();

    public LinkMonitor Links { get; }

    public AlarmPool Alarms { get; }

    public FailureLog Failures { get; }

    public AccessLog AccessLog => _accessLog.Value;

    public void ReportBug(Exception failure)
    {
        Metrics.Bugs.Inc();

        // The message might quote a request.
        Jobs.Job(JobKinds.Inbound, "internal errors").Failed($"{failure.GetType().Name}; see the proxy's log");
        Logger.InternalError(failure.ToString());
    }

    public async ValueTask DisposeAsync()
    {
        Links.Dispose();
        Alarms.Dispose();
        if (_accessLog.IsValueCreated)
        {
            await AccessLog.DisposeAsync();
        }
    }
}
