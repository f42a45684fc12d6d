using K8sConsul.Agent.Configuration;
using K8sConsul.Api;
using K8sConsul.Metrics;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Cluster;

/// <summary>
/// Rate limits of a server: <c>limits.rpc_rate</c> for requests made at this agent, <c>limits.request_limits</c> for requests from
/// anywhere. Both follow a reload.
/// </summary>
internal sealed partial class ServerRateLimiter(
    ApiSource source, Func<RuntimeConfig> config, MetricsRegistry metrics, TimeProvider time, ILogger logger)
{
    /// <summary>A burst may use the allowance of this many seconds, as in Consul.</summary>
    private const int BurstSeconds = 10;

    private readonly ILogger _logger = logger;
    private readonly RateLimiter _local = new(time);
    private readonly RateLimiter _reads = new(time);
    private readonly RateLimiter _writes = new(time);
    private readonly Counter _localExceeded = metrics.Counter("client.rpc.exceeded");

    private readonly CounterFamily<(string Limit, string Path, bool Enforced)> _exceeded =
        metrics.Counters<(string Limit, string Path, bool Enforced)>(
            "rpc.rate_limit.exceeded",
            static key => [new("limit_type", key.Limit), new("op", key.Path), new("mode", key.Enforced ? "enforcing" : "permissive")]);

    /// <returns>The response that rejects the request, or null to serve it.</returns>
    public ApiResponse? Throttle(ApiRequest request, ApiRoute route, bool isLeader)
    {
        LimitsConfig limits = config().Limits;
        if ((double.IsPositiveInfinity(limits.RpcRate) && limits.Requests.Mode == RequestLimitMode.Disabled) || IsExempt(route))
        {
            return null;
        }

        bool isLocal = request.Source.Node == source.Node && request.Source.Datacenter == source.Datacenter;
        if (isLocal && !_local.TryTake(limits.RpcRate, limits.RpcBurstMax))
        {
            _localExceeded.Increment();
            return ApiResponse.EmptyWithStatus(429);
        }

        return limits.Requests.Mode == RequestLimitMode.Disabled
            ? null
            : ThrottleGlobal(limits.Requests, route, request.Method == "GET", isLeader);
    }

    private ApiResponse? ThrottleGlobal(RequestLimits limits, ApiRoute route, bool isRead, bool isLeader)
    {
        (RateLimiter bucket, double rate, string limit) =
            isRead ? (_reads, limits.ReadRate, "global/read") : (_writes, limits.WriteRate, "global/write");
        if (bucket.TryTake(rate, double.ConvertToInteger<int>(Math.Ceiling(rate * BurstSeconds))))
        {
            return null;
        }

        bool enforced = limits.Mode == RequestLimitMode.Enforcing;
        _exceeded.Increment((limit, route.Path, enforced));
        LogExceeded(route.Path, limit, enforced);
        return !enforced ? null
            : !isRead && isLeader ? RateRefusals.RefuseWrite()
            : RateRefusals.RefuseRequest();
    }

    /// <summary>An overloaded cluster must still resolve tokens, pass readiness probes and be repairable.</summary>
    private static bool IsExempt(ApiRoute route) => route.IsInternal
        || route.Path.StartsWith("/v1/status/", StringComparison.Ordinal)
        || route.Path.StartsWith("/v1/operator/", StringComparison.Ordinal);

    [LoggerMessage(3090, LogLevel.Debug, "RPC exceeded allowed rate limit: rpc={Path} limit_type={Limit} limit_enforced={Enforced}")]
    private partial void LogExceeded(string path, string limit, bool enforced);
}
