using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Overload;

namespace K8sConsul.Proxy.Configuration;

/// <summary>The compiled <see cref="RateLimits"/> of a service. Immutable.</summary>
internal sealed class InboundRateLimits
{
    private readonly LimitedRoute[] _routes;
    private readonly RateLimit? _others;

    private InboundRateLimits(string service, InstanceRateLimits limits)
    {
        _routes =
        [
            .. from numbered in limits.Routes.Index()
               let route = numbered.Item
               where route.RequestsPerSecond > 0
               let limit = PerSecond($"{service}/{numbered.Index}", route.RequestsPerSecond, route.RequestsMaxBurst)
               select new LimitedRoute(new HttpMatcher(route.ToMatch()), limit),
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

    /// <summary>Takes a token from the request's own limit, and from each limit that covers its spelling.</summary>
    /// <param name="exactGuards">As in <see cref="ProxySettings.ExactGuards"/>.</param>
    /// <returns>False if one of them is exceeded.</returns>
    public bool TryTake(RequestView request, RateCounters counters, bool exactGuards)
    {
        string[] readings = _routes.Length > 0 ? PathReadings.Of(request.Path) : [];
        LimitedRoute? own = FindRoute(request, readings);
        RateLimit? limit = own?.Limit ?? _others;

        // The covering limits come first, so that what exceeds them takes nothing from the wider one.
        if (!exactGuards && _routes.Length > 0 && FindCovering(request, readings, own) is { } covering)
        {
            foreach (RateLimit other in covering.Distinct())
            {
                if (other != limit && !counters.TryTake(other))
                {
                    return false;
                }
            }
        }

        return limit is null || counters.TryTake(limit);
    }

    /// <summary>A route also takes the other readings of its paths, or <c>//report</c> would evade its limit.</summary>
    private LimitedRoute? FindRoute(RequestView request, string[] readings)
    {
        foreach (LimitedRoute route in _routes)
        {
            if (route.Matcher.Matches(request) || MatchesOneOf(readings, route.Matcher, request))
            {
                return route;
            }
        }

        return null;
    }

    /// <returns>Null if there are none.</returns>
    private List<RateLimit>? FindCovering(RequestView request, string[] readings, LimitedRoute? own)
    {
        List<RateLimit>? covering = null;
        AddRespelled(ref covering, request, request.Path, own);
        foreach (string path in readings)
        {
            AddRespelled(ref covering, request, path, own);
        }

        foreach (string path in PathReadings.Resolved(request.Path))
        {
            if ((FirstMatch(_routes, new PathReadingView(request, path))?.Limit ?? _others) is { } limit)
            {
                covering ??= [];
                covering.Add(limit);
            }

            AddRespelled(ref covering, request, path, own);
        }

        return covering;
    }

    private void AddRespelled(ref List<RateLimit>? covering, RequestView request, ReadOnlySpan<char> path, LimitedRoute? own)
    {
        for (int i = 0; i < _routes.Length; i++)
        {
            if (_routes[i].Spellings.Find(request, path, own?.Matcher) is { } spelling)
            {
                covering ??= [];
                covering.Add((FirstMatch(_routes.AsSpan(0, i), new PathReadingView(request, spelling.Path)) ?? _routes[i]).Limit);
            }
        }
    }

    private static LimitedRoute? FirstMatch(ReadOnlySpan<LimitedRoute> routes, PathReadingView request)
    {
        foreach (LimitedRoute route in routes)
        {
            if (route.Matcher.Matches(request))
            {
                return route;
            }
        }

        return null;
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

    private sealed record LimitedRoute(HttpMatcher Matcher, RateLimit Limit)
    {
        public SpellingMatcher Spellings { get; } = new(Matcher);
    }
}
