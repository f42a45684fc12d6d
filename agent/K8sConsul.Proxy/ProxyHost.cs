using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Model;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Overload;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy;

/// <summary>A proxy process: a watcher and a data plane for each service, the endpoints for the kubelet, and the shutdown.</summary>
public sealed class ProxyHost : IAsyncDisposable
{
    public const string TraceSource = Exchange.TraceSource;

    /// <summary>At the exit, the access log and then the log each get this long to write their last lines.</summary>
    public static readonly TimeSpan LogFlushTimeout = AccessLog.FlushTimeout;

    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>By default, Nomad takes a task that has run for 10 s for healthy, and goes on with a rolling update.</summary>
    private static readonly TimeSpan _firstConfigTimeout = TimeSpan.FromSeconds(6);

    private readonly ProxyOptions _options;
    private readonly ProxyRuntime _runtime;
    private readonly AgentSession _session;
    private readonly List<(IProxyWatcher Watcher, DataPlane Plane)> _services = [];
    private readonly List<Listener> _endpoints = [];
    private readonly ProbeListeners _probes;
    private readonly Handover? _handover;
    private readonly TaskCompletionSource _applicationEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _gaveUp = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _started;
    private volatile bool _isDraining;

    /// <param name="logger">Must not block: it is called on the threads that serve sockets.</param>
    public ProxyHost(ProxyOptions options, ILogger logger, TimeProvider time)
    {
        _options = options;
        _started = time.GetTimestamp();
        _runtime = new ProxyRuntime(logger, time)
        {
            Output = options.Output,
            ErrorOutput = options.ErrorOutput,
            TlsDirectories = options.TlsDirectories,
            Windows = WindowBudget.Within(() => options.Memory?.LimitBytes ?? long.MaxValue),
            SharedSockets = options.HandoverSocket is { } path ? new SharedSockets(new UnixDomainSocketEndPoint(path)) : null,
        };
        _handover = _runtime.SharedSockets is { } sockets ? new Handover(sockets, _runtime) : null;
        _runtime.MemoryGuard = options.Memory is { } memory ? new MemoryGuard(memory, _runtime) : null;
        _session = new AgentSession(options.Agent, options.Login, _runtime, options.AgentIp) { Reread = options.RereadAgent };
        _probes = new ProbeListeners(options.PodIp, _runtime);
        foreach (ProxySource source in options.Sources)
        {
            var plane = new DataPlane(_runtime);
            _services.Add((new ServiceWatcher(source, _session, plane.Jobs, options.WaitsForRegistration, PublisherOf(plane)), plane));
        }

        if (options.Gateway is { } gateway)
        {
            var plane = new DataPlane(_runtime);
            _services.Add((new GatewayWatcher(gateway, _session, plane.Jobs, PublisherOf(plane)), plane));
        }
    }

    internal LoopOwner Loops => _runtime.Loops;

    /// <summary>Serves until it is stopped or replaced, and then drains.</summary>
    /// <exception cref="IOException">The address of an endpoint cannot be bound, or the proxy cannot replace its predecessor.</exception>
    /// <exception cref="Contracts.Client.ConsulException">The first read of a registration failed, and the proxy does not wait.</exception>
    /// <exception cref="FormatException">The registration is of a kind that cannot be run.</exception>
    /// <exception cref="ProxyCutOffException">See <see cref="ProxyOptions.ExitsWhenCutOff"/>.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        _handover?.Start();
        OpenEndpoints();

        // The watches outlive the signal: a draining proxy still needs intentions and instances.
        using var watching = new CancellationTokenSource();
        using var serving = new CancellationTokenSource();
        Task[] watchers = [.. _services.Select(service => service.Watcher.RunAsync(watching.Token))];

        // The announcement tells systemd and takes over from a predecessor, and neither can be repeated.
        var announcement = new Loop("announcement", AnnounceAsync) { MayFinish = true, EndsProcess = true };
        Task announcing = _runtime.Loops.RunAsync(announcement, serving.Token);
        Task reporting = ReportAsync(serving.Token);
        try
        {
            Task[] handover = _handover is null ? [] : [_handover.Replaced, _gaveUp.Task];
            Task<string?>[] cutOff = _options.ExitsWhenCutOff ? [WaitUntilCutOffAsync(serving.Token)] : [];
            Task[] ends = [.. watchers, .. handover, .. cutOff, _applicationEnded.Task, _runtime.Failed];
            Task? first = await FirstUnlessStoppedAsync(ends, stop);
            await serving.CancelAsync();
            await announcing;
            if (first == _gaveUp.Task)
            {
                throw new IOException($"the running proxy is not replaced: {await _gaveUp.Task}");
            }

            if (first is not { IsFaulted: true })
            {
                await ShutDownAsync();
            }

            if (first == _runtime.Failed)
            {
                throw new IOException("a background task has failed; the log has the details");
            }

            if (cutOff is [var wait] && await wait is { } reason)
            {
                throw new ProxyCutOffException(reason);
            }
        }
        finally
        {
            await serving.CancelAsync();
            await reporting;
            await watching.CancelAsync();

            // A watcher would register again, so the watchers end first.
            Task watchersEnded = Task.WhenAll(watchers);
            await watchersEnded.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAll(_options.Sources.Select(source => source.WithdrawAsync(_session)));
            await watchersEnded;
        }
    }

    /// <returns>The task that ended first, or null if the proxy was stopped before.</returns>
    private static async Task<Task?> FirstUnlessStoppedAsync(Task[] tasks, CancellationToken stop)
    {
        try
        {
            return await FirstTask.WaitAsync(tasks, stop);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Reads certificate files now, and not at their next poll. Access logs are opened for each write anyway.</summary>
    public void Reload()
    {
        _runtime.Logger.Reloading();
        foreach ((IProxyWatcher watcher, DataPlane plane) in _services)
        {
            watcher.ReloadFiles();
            plane.ReloadFiles();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_handover is not null)
        {
            await _handover.DisposeAsync();
        }

        foreach (IAsyncDisposable part in (IAsyncDisposable[])[.. _endpoints, .. _services.Select(static s => s.Plane), _session, _runtime])
        {
            await part.DisposeAsync();
        }

        _probes.Retire();
    }

    private Action<ProxySnapshot> PublisherOf(DataPlane plane) => snapshot =>
    {
        if (plane == _services[0].Plane && plane.Config is null)
        {
            _options.Identified?.Invoke(snapshot.Config.Service);
        }

        plane.Apply(snapshot);
    };

    private Task ReportAsync(CancellationToken stop) => Task.WhenAll(
        from service in _services
        let reporter = new OutcomeReporter(service.Watcher, service.Plane, _session)
        {
            HasPredecessor = () => _handover is { HasPredecessor: true },
            IsDraining = () => _isDraining,
        }
        select _runtime.Loops.RunAsync(new Loop("reports", reporter.RunAsync) { MayFinish = true }, stop));

    private void OpenEndpoints()
    {
        if (_options.AdminAddress is { } admin)
        {
            _endpoints.Add(new Listener(admin, new StatusHandler(AdminAsync, _runtime.Time), _runtime));
        }

        if (_options.ReadyAddress is { } ready)
        {
            var handler = new StatusHandler(
                (request, _, _) => Task.FromResult(request.Path == "/ready" ? Readiness() : StatusResponse.NotFound), _runtime.Time);
            _endpoints.Add(new Listener(ready, handler, _runtime));
        }

        if (_options.MetricsAddress is { } metrics)
        {
            _endpoints.Add(new Listener(metrics, MetricsEndpoint.Create(_runtime, _options.MetricsPath, _options.MergedMetrics), _runtime));
        }

        foreach (Probe probe in _options.Probes)
        {
            _endpoints.Add(new Listener(probe.Address, _probes.HandlerOf(probe), _runtime));
        }
    }

    private async Task<StatusResponse> AdminAsync(StatusRequest request, Connection connection, CancellationToken cancellationToken)
    {
        string path = request.Path;
        switch (path)
        {
            case "/graceful_startup":
                await WaitUntilReadyAsync(cancellationToken);
                return Readiness();
            case "/ready":
                // The startup probe runs in the pod, and puts this text into an Event.
                return Readiness(withError: CheckAccess(path, connection) is null);
            case ProxyStatus.Path or ExplainRequest.Path or "/drain" or "/graceful_shutdown"
                when CheckAccess(path, connection) is { } refusal:
                return new StatusResponse(HttpStatusCode.Forbidden, refusal);
            case ProxyStatus.Path:
                // A report on many instances would hold up the traffic of a socket thread.
                return await Task.Run(() => StatusAsync(cancellationToken), cancellationToken);
            case ExplainRequest.Path:
                return await ExplainAsync(request, connection);
            case "/drain":
                await WaitAtMostAsync(DrainAsync(inboundOnly: true), _options.DrainTimeout);
                return StatusResponse.Ok;
            case "/graceful_shutdown":
                _applicationEnded.TrySetResult();
                return StatusResponse.Ok;
            default:
                return StatusResponse.NotFound;
        }
    }

    private string? CheckAccess(string path, Connection connection) =>
        AdminAccess.Check(path, connection.Remote, _options.AdminAddress!, Listeners(), _options.Probes, _options.MergedMetrics);

    private async Task<StatusResponse> StatusAsync(CancellationToken cancellationToken)
    {
        ServiceStatus?[] services = await Task.WhenAll(_services.Select(service => service.Plane.StatusAsync(cancellationToken)));
        string? notReady = NotReady();
        var status = new ProxyStatus
        {
            Ready = notReady is null,
            NotReadyReason = notReady ?? string.Empty,
            UptimeSeconds = _runtime.Time.GetElapsedTime(_started).TotalSeconds,
            Traffic = await TrafficReport.BuildAsync(_runtime.Metrics, cancellationToken),
            Services = [.. services.OfType<ServiceStatus>()],
            AgentErrors = [.. _services.Select(static service => service.Watcher.Error).OfType<string>()],
            KubernetesErrors = [.. _services.Select(static service => service.Watcher.KubernetesError).OfType<string>()],
        };
        return new StatusResponse(HttpStatusCode.OK, MeshJson.Serialize(status)) { ContentType = "application/json" };
    }

    /// <summary>A gateway has a process of its own, so it is the last service.</summary>
    private async Task<StatusResponse> ExplainAsync(StatusRequest request, Connection connection)
    {
        try
        {
            byte[] json = await request.ReadBodyAsync() ?? throw new FormatException("the body is missing or too large");
            Explanation explanation = await _services[^1].Plane.ExplainAsync(MeshJson.Parse<ExplainRequest>(json), connection.Link);
            return new StatusResponse(HttpStatusCode.OK, MeshJson.Serialize(explanation)) { ContentType = "application/json" };
        }
        catch (Exception invalid) when (invalid is FormatException or MeshFormatException)
        {
            return new StatusResponse(HttpStatusCode.BadRequest, invalid.Message);
        }
    }

    private StatusResponse Readiness(bool withError = false) =>
        NotReady(withError) is { } reason ? new StatusResponse(HttpStatusCode.ServiceUnavailable, reason) : StatusResponse.Ok;

    private string? NotReady(bool withError = false) => NotReady(_services, withError);

    /// <param name="withError">The agent's errors are not for outsiders.</param>
    private string? NotReady(List<(IProxyWatcher Watcher, DataPlane Plane)> services, bool withError)
    {
        foreach ((IProxyWatcher watcher, DataPlane plane) in services)
        {
            if ((_isDraining ? "draining" : plane.NotReady() ?? watcher.NotReady) is { } reason)
            {
                string? error = watcher.KubernetesError ?? watcher.Error;
                return error is not null ? $"{reason}; {(withError ? error : "see the log")}" : reason;
            }
        }

        return null;
    }

    /// <summary>A listener's certificate is no matter of readiness, because the other listeners work without it.</summary>
    private string? CertificateProblem() =>
        _services.Select(static service => service.Plane.CertificateProblem()).OfType<string>().FirstOrDefault();

    /// <summary>For a proxy that updates its own check.</summary>
    private CheckUpdate Health()
    {
        if (NotReady() is { } reason)
        {
            return new CheckUpdate { Status = HealthCheck.Critical, Output = reason };
        }

        return CertificateProblem() is { } problem
            ? new CheckUpdate { Status = HealthCheck.Warning, Output = problem }
            : new CheckUpdate { Status = HealthCheck.Passing };
    }

    /// <summary>
    /// Readiness is not enough: the predecessor may still have certificates and JWT keys that cannot be read now, and a gateway with a
    /// misspelled name is ready without any listener.
    /// </summary>
    private string? WhyUnfitToReplace()
    {
        if ((NotReady() ?? CertificateProblem()) is { } problem)
        {
            return problem;
        }

        if (Listeners().All(static listener => listener is MetricsListenerConfig))
        {
            return "this one has no listeners";
        }

        string[] providers = [.. _services.SelectMany(static service => service.Plane.LoadJwtKeys())];
        return providers is [var first, ..] ? $"the keys of the JWT provider {first} cannot be read" : null;
    }

    private IEnumerable<ListenerConfig> Listeners() => _services.SelectMany(static service => service.Plane.Config?.Listeners ?? []);

    private Task<string?> WaitUntilReadyAsync(CancellationToken cancellationToken) =>
        WaitWhileAsync(() => NotReady(), uptimeMax: null, cancellationToken);

    /// <returns>The obstacle that remains at <paramref name="uptimeMax"/>; null if there is none, or if the proxy stops.</returns>
    private async Task<string?> WaitWhileAsync(Func<string?> findObstacle, TimeSpan? uptimeMax, CancellationToken cancellationToken)
    {
        while (findObstacle() is { } obstacle && !_isDraining && !cancellationToken.IsCancellationRequested)
        {
            if (_runtime.Time.GetElapsedTime(_started) >= uptimeMax)
            {
                return obstacle;
            }

            await Task.Delay(_pollInterval, _runtime.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }

    /// <returns>The reason; null if the proxy stops first.</returns>
    private async Task<string?> WaitUntilCutOffAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (NotReady(_services.FindAll(service => IsCutOff(service.Watcher, service.Plane)), withError: true) is { } reason)
            {
                return reason;
            }

            await Task.Delay(_pollInterval * 10, _runtime.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return null;
    }

    /// <summary>A first read that is only slow has no error, and does not count.</summary>
    private bool IsCutOff(IProxyWatcher watcher, DataPlane plane) =>
        watcher.NotReady is not null
        || plane.HasExpiredCertificate
        || (watcher is { Identity: null, Error: not null } && _runtime.Time.GetElapsedTime(_started) >= _firstConfigTimeout);

    private async Task AnnounceAsync(CancellationToken stop)
    {
        using var starting = new CancellationTokenSource();
        Task[] reports = [.. _options.Sources.Select(source => source.ReportStartAsync(_session, () => NotReady(), starting.Token))];
        string? obstacle = _handover is { HasPredecessor: true }
            ? await WaitWhileAsync(WhyUnfitToReplace, Handover.StartTimeout, stop)
            : await WaitUntilReadyAsync(stop);
        await starting.CancelAsync();
        await Task.WhenAll(reports);
        if (obstacle is not null)
        {
            _gaveUp.SetResult(obstacle);
        }
        else if (!stop.IsCancellationRequested && !_isDraining)
        {
            _runtime.Logger.Ready();

            // This comes first, so that systemd knows the new main process when the predecessor exits.
            if (_options.ReportReady?.Invoke() is { } error)
            {
                _runtime.Logger.NotifyFailed(error);
            }

            await LinkedTasks.RunAsync([TakeOverAsync, .. _options.Sources.Select(AnnouncerOf)], stop);
        }

        Task TakeOverAsync(CancellationToken token) => _handover?.TakeOverAsync(token) ?? Task.CompletedTask;

        Func<CancellationToken, Task> AnnouncerOf(ProxySource source) => token => source.AnnounceAsync(_session, Health, token);
    }

    private async Task ShutDownAsync()
    {
        if (_handover is { Replaced.IsCompleted: true })
        {
            // The successor serves the application's calls, so there is nothing to wait for but the open connections.
            _runtime.Logger.Replaced();
            _runtime.ReplacedIdleNotice = Handover.IdleNoticeWithin(_options.DrainTimeout);
        }
        else
        {
            _runtime.Logger.ShuttingDown();
            await WaitAtMostAsync(_applicationEnded.Task, _options.ShutdownDelay);

            // Requests in progress may still call upstreams, so those close last.
            await Task.WhenAll(WaitAtMostAsync(DrainAsync(inboundOnly: true), _options.DrainTimeout), WaitForApplicationAsync());
        }

        _endpoints.ForEach(static endpoint => endpoint.Drain());
        await WaitAtMostAsync(
            Task.WhenAll([DrainAsync(inboundOnly: false), .. _endpoints.Select(static e => e.Drained)]), _options.DrainTimeout);
        if (_services.Sum(static service => service.Plane.SocketCount) is > 0 and int count)
        {
            _runtime.Logger.DrainTimedOut(count);
        }
    }

    private Task DrainAsync(bool inboundOnly)
    {
        _isDraining = true;
        return Task.WhenAll(_services.Select(service => service.Plane.DrainAsync(inboundOnly)));
    }

    /// <summary>An application without a port shows no sign of its end, and gets the whole grace period.</summary>
    private async Task WaitForApplicationAsync()
    {
        Application[] ports =
        [
            .. from service in _services
               from listener in service.Plane.Config?.Listeners.OfType<PublicListenerConfig>() ?? []
               where listener.Application.Address is not null
               select new Application(listener.Application, _runtime),
        ];
        using var grace = new Deadline(_options.ShutdownGracePeriod, _runtime.Time, CancellationToken.None);
        while (!grace.Token.IsCancellationRequested && !_applicationEnded.Task.IsCompleted
            && (ports.Length == 0 || (await Task.WhenAll(ports.Select(port => port.IsListeningAsync(default)))).Contains(true)))
        {
            await WaitAtMostAsync(_applicationEnded.Task, _pollInterval * 5);
        }
    }

    private async Task WaitAtMostAsync(Task task, TimeSpan timeout) =>
        await task.WaitAsync(timeout, _runtime.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
