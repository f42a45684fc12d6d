using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>A read of <see cref="ReadData"/>, from which others are generated.</summary>
/// <param name="Query">Empty, or the parameters that the read needs.</param>
internal sealed record ReadTarget(ApiRoute Route, string Argument, string Query)
{
    /// <summary>The URL with further parameters. They come first, because the first value of a parameter counts.</summary>
    public string With(string parameters)
    {
        string path = Route.Path.Contains('*') ? Route.Path.Replace("*", Argument) : Route.Path + Argument;

        // Only the routes that refuse unknown parameters get no short wait, and those do not wait by default.
        string wait = Route.Find("GET")!.Parameters is null ? "wait=1ms" : string.Empty;
        return $"{path}?{string.Join('&', new[] { parameters, Query, wait }.Where(part => part.Length > 0))}";
    }

    public bool HasArgument => Route.Path.EndsWith('/') || Route.Path.Contains('*');

    public override string ToString() => With(string.Empty);
}

/// <summary>Finds reads for each route. A route that is not listed here is read with the argument <c>web</c>, if it takes one.</summary>
internal static class ReadTargets
{
    private static readonly Dictionary<string, string[]> _special = new()
    {
        ["/v1/acl/binding-rule/"] = ["[rule]"],
        ["/v1/acl/policy/"] = ["[policy]"],
        ["/v1/acl/role/"] = ["[role]"],
        ["/v1/acl/rules/translate/"] = ["[legacy]"],
        ["/v1/acl/templated-policy/name/"] = ["builtin/service"],
        ["/v1/acl/token/"] = ["[token]"],
        ["/v1/agent/connect/proxy-config/"] = ["web-sidecar-proxy"],
        ["/v1/agent/connect/proxy-health"] = ["?target=service%3Dweb%26plain", "?target=service%3Dnone%26index%3D1"],
        ["/v1/catalog/gateway-services/"] = ["gateway"],
        ["/v1/catalog/node/"] = ["big"],
        ["/v1/catalog/node-services/"] = ["big"],
        ["/v1/catalog/service/"] = ["web", "web?cached"],
        ["/v1/config/"] = ["service-intentions", "service-defaults/web", "exported-services/default"],
        ["/v1/connect/intentions/"] = ["[intention]"],
        ["/v1/connect/intentions/check"] = ["?source=s0&destination=web"],
        ["/v1/connect/intentions/exact"] = ["?source=s0&destination=web"],
        ["/v1/connect/intentions/match"] = ["?by=destination&name=web", "?by=source&name=s0"],
        ["/v1/health/node/"] = ["big"],
        ["/v1/health/service/"] = ["web", "web?cached", "web?stale"],
        ["/v1/health/state/"] = ["any"],
        ["/v1/internal/ui/exported-services"] = ["?peer=web"],
        ["/v1/internal/ui/failing-checks"] = ["?node=big", "?service=web"],
        ["/v1/internal/ui/gateway-intentions/"] = ["gateway"],
        ["/v1/internal/ui/gateway-services-nodes/"] = ["gateway"],
        ["/v1/internal/ui/node/"] = ["big"],
        ["/v1/internal/ui/service-search"] = ["?text=s"],
        ["/v1/internal/ui/service-topology/"] = ["web?kind="],
        ["/v1/kv/"] = ["web", "web?recurse", "web/?keys&separator=/"],
        ["/v1/query/"] = ["[query]"],
        ["/v1/session/info/"] = ["[session]"],
        ["/v1/session/node/"] = ["big"],
    };

    /// <summary>The routes that need a coordinate or an established peering, which <see cref="ReadData"/> lacks.</summary>
    public static IReadOnlyList<string> WithoutData { get; } = ["/v1/coordinate/node/", "/v1/internal/peering/read/"];

    public static ReadTarget[] Of(ReadAgent agent, ReadData data) =>
    [
        .. from route in agent.Routes
           from target in _special.GetValueOrDefault(route.Path) ?? [route.Path.EndsWith('/') || route.Path.Contains('*') ? "web" : ""]
           let parts = data.Ids.GetValueOrDefault(target, target).Split('?')
           select new ReadTarget(route, parts[0], parts.ElementAtOrDefault(1) ?? string.Empty),
    ];

    public static bool IsEndless(string target) =>
        target.StartsWith("/v1/agent/monitor", StringComparison.Ordinal)
        || target.StartsWith("/v1/agent/metrics/stream", StringComparison.Ordinal);
}
