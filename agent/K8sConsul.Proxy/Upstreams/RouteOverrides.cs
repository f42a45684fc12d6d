using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>What the rule of an API gateway sets. It takes precedence over the upstream's own routes.</summary>
internal sealed record RouteOverrides
{
    /// <summary>For a request without an idle timeout. Otherwise clients that stall could take all connections of a port.</summary>
    public static readonly TimeSpan DefaultIdleTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The name of the gateway's route, for reports.</summary>
    public string? Route { get; init; }

    public RequestTimeouts Timeouts { get; init; }

    public RetryPolicy? Retry { get; init; }

    /// <summary>For a service whose protocol is <c>tcp</c>: the mesh does not know which version of HTTP its application takes.</summary>
    public bool UsesHttp2 { get; init; }

    /// <summary>The sidecar of a TCP service denies the whole connection. The client gets the response to a denied request.</summary>
    public LocalReply Denial { get; } = LocalReply.Denied;

    /// <summary>For a service whose protocol is <c>tcp</c>. The client's own version does not count.</summary>
    public VersionChoice VersionFor(MessageHead request) => UsesHttp2 || request.IsGrpc ? VersionChoice.Http2 : VersionChoice.Http1;

    public RequestTimeouts Apply(RequestTimeouts own)
    {
        TimeSpan? total = Timeouts.Total ?? own.Total;
        TimeSpan? attempt = Timeouts.Attempt ?? own.Attempt;
        TimeSpan? header = Timeouts.ResponseHeader ?? own.ResponseHeader;

        // An upgrade ends the other timeouts, so it needs this one. It must not cut a request that they still allow.
        TimeSpan longest = Longer(Longer(Longer(DefaultIdleTimeout, total), attempt), header);
        return new RequestTimeouts(total, Timeouts.Idle ?? own.Idle ?? longest) { Attempt = attempt, ResponseHeader = header };
    }

    private static TimeSpan Longer(TimeSpan first, TimeSpan? second) => second > first ? second.Value : first;
}
