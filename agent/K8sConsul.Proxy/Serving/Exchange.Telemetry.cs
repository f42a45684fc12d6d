using System.Diagnostics;
using System.Net;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

internal sealed partial class Exchange
{
    public const string TraceSource = "K8sConsul.Proxy";

    private static readonly ActivitySource _traces = new(TraceSource);

    private bool _isObserved;
    private AccessLogConfig? _accessLog;
    private Activity? _span;
    private LocalReply? _reply;

    /// <summary>The caller has left during its response, as the clients of streams and WebSockets do.</summary>
    private bool _isAbandoned;

    public TrafficMetrics? Metrics { get; set; }

    /// <summary>Null unless the request belongs in the proxy's report.</summary>
    public CallCounter? Calls { get; set; }

    /// <inheritdoc cref="LocalReply.IsDenial"/>
    public bool IsDeniedByCallee => DenialByCallee is not null;

    /// <summary>What that proxy has said about its refusal.</summary>
    public string? DenialByCallee { get; set; }

    /// <summary>Whether the last attempt is still without a connection to its callee.</summary>
    public bool IsConnecting { get; set; }

    /// <summary>Whether a callee has been sent the whole request.</summary>
    public bool HasSentRequest { get; set; }

    /// <inheritdoc cref="AccessRecord.Listener"/>
    public string? ListenerName { get; set; }

    /// <inheritdoc cref="AccessRecord.Route"/>
    public string? RouteName { get; set; }

    /// <inheritdoc cref="AccessRecord.Rule"/>
    public int? RuleIndex { get; set; }

    /// <summary>How many instances or applications were tried.</summary>
    public int Attempts { get; set; }

    /// <summary>Why an intention denies the request. It is only for the log, because the caller must not learn the rules.</summary>
    public string? DenialReason { get; set; }

    /// <summary>The callee of the last attempt.</summary>
    public EndPoint? Peer { get; set; }

    /// <summary>What the caller was sent; null if nothing.</summary>
    public int? GrpcStatus { get; private set; }

    /// <summary>Of the response's body.</summary>
    public long BytesSent { get; set; }

    /// <summary>Has the request counted, logged and traced when it ends.</summary>
    public void Observe(ServiceContext service, TrafficMetrics metrics)
    {
        Metrics = metrics;
        _isObserved = true;
        _accessLog = IsCopy ? null : service.Config.AccessLog;
        if (_traces.HasListeners())
        {
            HeaderList headers = request.Headers;
            _ = ActivityContext.TryParse(
                headers.Text("traceparent"), headers.Text("tracestate"), isRemote: true, out ActivityContext parent);
            ActivityKind kind = connection.Caller is null ? ActivityKind.Client : ActivityKind.Server;

            // Exchanges resume each other on one thread, so the ambient span may be that of another request.
            Activity.Current = null;
            _span = _traces.StartActivity($"{metrics.Direction} {metrics.Destination}", kind, parent);
            Activity.Current = null;
        }
    }

    /// <summary>Makes this proxy's span the parent of the callee's.</summary>
    public void PropagateTrace()
    {
        if (_span?.Id is { } id)
        {
            request.Headers.Set("traceparent", id);
        }
    }

    /// <summary>A caller that leaves, a redirect and a preflight are no errors, and a denial has its own log line and metric.</summary>
    private void Report(LocalReply reply)
    {
        if (reply.Status != LocalReply.CallerGone.Status && reply.Status != LocalReply.Denied.Status && reply.Status >= 400)
        {
            runtime.Failures.Report(Metrics!, reply.Label, DetailsOf(reply));
        }
    }

    private string DetailsOf(LocalReply reply)
    {
        string cause = reply.Cause ?? reply.Text;
        return Peer is null ? cause : $"{cause} (last tried: {Peer})";
    }

    private void Record()
    {
        if (!_isObserved)
        {
            return;
        }

        // A response that the proxy had to break off does not count with the status that began it.
        int sent = Response?.Status ?? _reply?.Status ?? 500;
        int status = _reply is not null && (!HasResponseEnded || request.IsGrpc) && !_isAbandoned ? _reply.Status : sent;
        int? grpcStatus = request.IsGrpc ? GrpcStatus ?? _reply?.GrpcStatus : null;
        TimeSpan duration = runtime.Time.GetElapsedTime(_started);
        bool hasFailed = HasFailed(status, grpcStatus, duration);
        Metrics!.CountRequest(status, grpcStatus, duration);
        if (hasFailed)
        {
            Metrics.FailedRequests.Inc();
        }

        if (Calls is { } calls && !IsCopy)
        {
            CountCall(calls, status, hasFailed, duration);
        }

        _span?.SetTag("http.request.method", request.Method)
            .SetTag("url.path", View.Path.ToString())
            .SetTag("http.response.status_code", status)
            .SetTag("rpc.grpc.status_code", grpcStatus)
            .SetTag("consul.source", Metrics.Source)
            .SetTag("consul.destination", Metrics.Destination)
            .SetStatus(hasFailed ? ActivityStatusCode.Error : ActivityStatusCode.Unset)
            .Dispose();
        if (_accessLog is not null)
        {
            runtime.AccessLog.Write(_accessLog, Describe(Response, duration) with
            {
                Status = status,
                GrpcStatus = grpcStatus,
                Flag = _reply?.Flag ?? ResponseFlag.None,
                Details = _reply?.Text,
                Cause = DenialReason ?? (_reply is null ? DenialByCallee : _reply.Cause),
                Received = Body.BytesReceived,
                Sent = BytesSent,
            });
        }
    }

    /// <summary>The one definition of a failed call, for the metrics, the traces, the status page and the proxy's report.</summary>
    private bool HasFailed(int status, int? grpcStatus, TimeSpan duration)
    {
        // After a half-close, this status comes from the callee's proxy. A caller that leaves at once says nothing about a service.
        bool hasGivenUp = status == LocalReply.CallerGone.Status && (IsConnecting || HasSentRequest) && duration >= OutlierPolicy.Patience;
        return hasGivenUp || Outcomes.IsFailure(status, _isAbandoned ? null : grpcStatus);
    }

    private void CountCall(CallCounter calls, int status, bool hasFailed, TimeSpan duration)
    {
        if (IsConnecting && hasFailed && (status == LocalReply.Timeout.Status || status == LocalReply.CallerGone.Status))
        {
            // Where packets are dropped, the caller's own timeout usually ends the request before the connect timeout does.
            calls.CountUndelivered(ProxyError.ConnectionTimeout, $"connect to {Peer}: no response", known: null, duration);
        }
        else if (status == LocalReply.CallerGone.Status)
        {
            if (hasFailed)
            {
                calls.CountUnanswered(duration);
            }
        }
        else if (_reply is { } reply && reply.Status == status)
        {
            reply.CountIn(calls, DetailsOf(reply), duration);
        }
        else if (Response is null)
        {
            calls.CountError(ProxyError.InternalError, "an internal error; see the proxy's log", known: null, duration);
        }
        else if (IsDeniedByCallee)
        {
            calls.Count(CallOutcome.Denied, duration);
        }
        else
        {
            calls.Count(hasFailed ? CallOutcome.ApplicationError : CallOutcome.Succeeded, duration);
        }
    }

    private AccessRecord Describe(MessageHead? response, TimeSpan duration) =>
        new(runtime.Time.GetUtcNow() - duration, duration, Client, Metrics)
        {
            Connection = connection,
            Request = request,
            Response = response,
            Status = response?.Status,
            Upstream = Peer,
            Listener = ListenerName,
            Route = RouteName is "" ? null : RouteName,
            Rule = RuleIndex,
            Attempts = Attempts,
        };
}
