using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Overload;

namespace K8sConsul.Proxy.Configuration;

/// <summary>The compiled <see cref="RateLimits"/> of a service. Immutable.</summary>
internal sealed class InboundRateLimits
{
    private readonly (HttpMatcher Matcher, RateLimit Limit)[] _routes;
    private readonly RateLimit? _others;

    private InboundRateLimits(string service, InstanceRateLimits limits)
    {
        _routes =
        [
            .. from numbered in limits.Routes.Index()
               let route = numbered.Item
               where route.RequestsPerSecond > 0
               let limit = PerSecond($"{service}/{numbered.Index}", route.RequestsPerSecond, route.RequestsMaxBurst)
               select (new HttpMatcher(route.ToMatch()), limit),
        ];
        _others = limits.RequestsPerSecond > 0 ? PerSecond($"{service}/", limits.RequestsPerSecond, limits.RequestsMaxBurst) : null;
    }

    /// <returns>Null if nothing is limited.</returns>
    public static InboundRateLimits? Of(string service, RateLimits limits, Protocol protocol, ICollection<string> warnings)
    {
        if (!limits.LimitsAnything())
        {
            return null;
        }

        if (protocol == Protocol.Tcp)
        {
            warnings.Add($"the RateLimits of {service} have no effect, because its protocol is tcp");
            return null;
        }

        return new InboundRateLimits(service, limits.InstanceLevel);
    }

    /// <summary>A route also takes the other spellings of its paths, or <c>//report</c> would evade its limit.</summary>
    /// <returns>Null if no limit applies to the request.</returns>
    public RateLimit? For(RequestView request)
    {
        string[] readings = _routes.Length > 0 ? PathReadings.Of(request.Path) : [];
        foreach ((HttpMatcher matcher, RateLimit limit) in _routes)
        {
            if (matcher.Matches(request) || MatchesOneOf(readings, matcher, request))
            {
                return limit;
            }
        }

        return _others;
    }

    private static bool MatchesOneOf(string[] readings, HttpMatcher matcher, RequestView request)
    {
        foreach (string path in readings)
        {
            if (matcher.Matches(new PathReadingView(request, path)))
            {
                return true;
            }
        }

        return false;
    }

    private static RateLimit PerSecond(string scope, int requests, int burst) =>
        RateLimit.Of(scope, requests, TimeSpan.FromSeconds(1), burst);
}
