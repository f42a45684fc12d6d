using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Finds the counter for each way through the routes of one configuration. Most ways are never used, so it is made then.</summary>
internal sealed class RouteCounters(ServiceContext service)
{
    private readonly ConcurrentDictionary<Way, CallCounter> _counters = new();

    /// <param name="route">The same string object for each request of a route.</param>
    /// <param name="target">Null if the split has none.</param>
    public CallCounter Of(RouteTable upstream, string route, Split split, Cluster? target)
    {
        var way = new Way(route, split, target);
        return _counters.TryGetValue(way, out CallCounter? known) ? known : _counters.GetOrAdd(way, Create(upstream, route, target));
    }

    private CallCounter Create(RouteTable upstream, string route, Cluster? target)
    {
        string destination = CallCounters.NameOf(upstream.Name, upstream.Place);
        string chosen = target is null ? destination : service.NameOf(target.Config.Query);
        var key = new TrafficKey(
            Destination: destination,
            Route: route,
            Target: chosen == destination ? string.Empty : chosen,
            Subset: target?.Config.Subset ?? string.Empty);
        return service.Calls.Outbound(upstream.Name, key, target is { CallsApplications: true });
    }

    /// <summary>Compares by reference, because each request looks one up. A split belongs to one upstream.</summary>
    private readonly record struct Way(string Route, Split Split, Cluster? Target)
    {
        public bool Equals(Way other) =>
            ReferenceEquals(Route, other.Route) && ReferenceEquals(Split, other.Split) && ReferenceEquals(Target, other.Target);

        public override int GetHashCode() => RuntimeHelpers.GetHashCode(Route) ^ RuntimeHelpers.GetHashCode(Split);
    }
}
