using System.Diagnostics;
using K8sConsul.Proxy.Telemetry;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace K8sConsul.Proxy.Http;

internal sealed partial class Exchange
{
    private static readonly ActivitySource _traces = new(ProxyHost.TraceSource);

    private readonly long _started = runtime.Time.GetTimestamp();
    private AccessLogConfig? _accessLog;
    private Activity? _span;

    public TrafficMetrics? Metrics { get; set; }

    /// <summary>Has the request counted, logged and traced when it ends.</summary>
    public void Observe(ServiceContext service, TrafficMetrics metrics)
    {
        Metrics = metrics;
        _accessLog = service.Config.AccessLog;
        if (_traces.HasListeners())
        {
            IHeaderDictionary headers = context.Request.Headers;
            _ = ActivityContext.TryParse(headers.TraceParent, headers.TraceState, isRemote: true, out ActivityContext parent);
            ActivityKind kind = connection.Caller is null ? ActivityKind.Client : ActivityKind.Server;
            _span = _traces.StartActivity($"{metrics.Direction} {metrics.Destination}", kind, parent);
        }
    }

    private void PropagateTrace(HttpRequestMessage request)
    {
        if (_span is not null)
        {
            request.Headers.Remove(HeaderNames.TraceParent);
            request.Headers.TryAddWithoutValidation(HeaderNames.TraceParent, _span.Id);
        }
    }

    private void Record()
    {
        if (Metrics is null)
        {
            return;
        }

        // Neither a reply nor a response: the request's body could not be read.
        int status = _reply?.Status ?? (UpstreamStatus > 0 ? UpstreamStatus : StatusCodes.Status400BadRequest);
        TimeSpan duration = runtime.Time.GetElapsedTime(_started);
        Metrics.CountRequest(status, duration);
        _span?.SetTag("http.request.method", _method)
            .SetTag("url.path", View.Path.ToString())
            .SetTag("http.response.status_code", status)
            .SetTag("consul.source", Metrics.Source)
            .SetTag("consul.destination", Metrics.Destination)
            .SetStatus(status >= 500 ? ActivityStatusCode.Error : ActivityStatusCode.Unset)
            .Dispose();
        if (_accessLog is not null)
        {
            runtime.AccessLog.Write(_accessLog, new AccessRecord(runtime.Time.GetUtcNow() - duration, duration, connection.Remote, Metrics)
            {
                Request = this,
                Status = status,
                Upstream = _peer,
                Flag = _reply?.Flag,
                Details = _reply?.Text,
                Received = context.Request.ContentLength,
                Sent = context.Response.ContentLength,
            });
        }
    }
}
