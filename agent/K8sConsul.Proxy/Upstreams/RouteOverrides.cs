using K8sConsul.Proxy.Configuration;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>What the rule of an API gateway sets. It takes precedence over the upstream's own routes.</summary>
internal sealed record RouteOverrides
{
    /// <summary>For a request without any timeout. Otherwise clients that stall could take all connections of a port.</summary>
    public static readonly TimeSpan DefaultIdleTimeout = TimeSpan.FromMinutes(5);

    public RequestTimeouts Timeouts { get; init; }

    public RetryPolicy? Retry { get; init; }

    /// <summary>For a service whose protocol is <c>tcp</c>: the mesh does not know which version of HTTP its application takes.</summary>
    public bool UsesHttp2 { get; init; }

    public RequestTimeouts Apply(RequestTimeouts own)
    {
        RequestTimeouts merged = Timeouts with { Total = Timeouts.Total ?? own.Total, Idle = Timeouts.Idle ?? own.Idle };
        return merged is { Total: null, Attempt: null, Idle: null } ? merged with { Idle = DefaultIdleTimeout } : merged;
    }
}
