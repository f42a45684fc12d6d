using K8sConsul.Mesh.ApiEntries;

namespace K8sConsul.Mesh;

/// <summary>Keeps an API gateway before 2.5 from passing on <see cref="IdentityHeaders"/> that a client has sent.</summary>
/// <remarks>It refuses the requests of the routes that have the guard. Its other routes to their services get a filter.</remarks>
public static class IdentityHeaderGuard
{
    /// <returns><see cref="ApiGatewayEntries.All"/>, as a gateway that reads this format version must get them.</returns>
    public static IEnumerable<ConfigEntry> EntriesOf(ApiGatewayEntries gateway, FormatVersion reader)
    {
        if (reader >= FormatVersion.Release25 || !HasGuard(gateway))
        {
            return gateway.All;
        }

        ILookup<string, string> headers = IdentityHeaders.ByBackend(gateway.ToModel(warnings: []));
        return gateway.All.Select(entry => entry is OpaqueEntry { Kind: ConfigEntryKinds.HttpRoute } route ? AddTo(route, headers) : entry);
    }

    private static bool HasGuard(ApiGatewayEntries gateway) =>
        gateway.Listeners.Any(static listener => listener.AuthServices().Any())
        || gateway.Routes.SelectMany(static route => route.Rules).Any(static rule => rule.ExternalAuth is not null);

    /// <summary>An invalid route stays as it is, because its record may lack the very field for which it is refused.</summary>
    private static OpaqueEntry AddTo(OpaqueEntry entry, ILookup<string, string> headers)
    {
        RouteEntry route = RouteEntry.Read(entry);
        if (route.Error is not null || !route.Services.Any(headers.Contains))
        {
            return entry;
        }

        HttpRouteSpec spec = entry.ReadLeniently<HttpRouteSpec>();
        return entry.WithFields(MeshTree.Encode(spec with { Rules = [.. spec.Rules.Select(rule => AddTo(rule, headers))] }));
    }

    private static HttpRouteRule AddTo(HttpRouteRule rule, ILookup<string, string> headers)
    {
        RouteFilters filters = rule.Filters;
        IEnumerable<string> services =
            rule.Services.Select(static it => it.Name).Concat(filters.RequestMirrors.Select(static it => it.Name));

        // A newer gateway behind an older agent serves a guarded rule, and the filter would remove the values of the guard's service.
        IEnumerable<string> own = filters.ExternalAuth is { } guard ? IdentityHeaders.Of(guard) : [];
        string[] names = [.. services.SelectMany(service => headers[service]).Except(own, StringComparer.OrdinalIgnoreCase)];
        return names.Length == 0 ? rule : rule with { Filters = filters with { Headers = [new() { Remove = names }, .. filters.Headers] } };
    }
}
