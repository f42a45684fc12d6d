using K8sConsul.Contracts.Model;
using Microsoft.Extensions.ServiceDiscovery;

namespace K8sConsul.Extensions.Discovery;

/// <summary>Which URLs a list of instances gives. Pure.</summary>
internal static class InstanceSelection
{
    /// <summary>The key of a service's metadata that names the scheme of its port.</summary>
    public const string SchemeKey = "scheme";

    /// <summary>The healthy instances with the first of the query's schemes that any of them has, in a stable order.</summary>
    public static Uri[] Select(IEnumerable<ServiceEntry> instances, ServiceEndpointQuery query, bool onlyPassing)
    {
        ServiceEntry[] healthy = [.. instances.Where(instance => IsHealthy(instance, onlyPassing))];
        IReadOnlyList<string> schemes = query.IncludedSchemes.Count > 0 ? query.IncludedSchemes : [Uri.UriSchemeHttps, Uri.UriSchemeHttp];
        foreach (string scheme in schemes)
        {
            // An instance that states no scheme has the last one: https+http://api must not send TLS to a plain port.
            Uri[] urls =
            [
                .. healthy
                    .Where(instance => scheme.Equals(SchemeOf(instance) ?? schemes[^1], StringComparison.OrdinalIgnoreCase))
                    .Select(instance => UrlOf(instance, scheme, query.EndpointName))
                    .OfType<Uri>()
                    .Distinct()
                    .OrderBy(static url => url.Authority, StringComparer.Ordinal),
            ];
            if (urls.Length > 0)
            {
                return urls;
            }
        }

        return [];
    }

    private static bool IsHealthy(ServiceEntry instance, bool onlyPassing) =>
        instance.Checks.TrueForAll(check => check.Status == HealthCheck.Passing || (check.Status == HealthCheck.Warning && !onlyPassing));

    private static string? SchemeOf(ServiceEntry instance) => instance.Service.Meta?.GetValueOrDefault(SchemeKey);

    /// <returns>Null if the instance lacks the port, or its address is no host.</returns>
    private static Uri? UrlOf(ServiceEntry instance, string scheme, string? endpointName)
    {
        string host = instance.Service.Address is { Length: > 0 } own ? own : instance.Node.Address;
        int port = PortOf(instance, endpointName);
        if (port is < 1 or > ushort.MaxValue || Uri.CheckHostName(host) is UriHostNameType.Unknown)
        {
            return null;
        }

        return new UriBuilder(scheme, host, port).Uri;
    }

    /// <summary>The name in <c>_grpc.api</c> is that of a port, or else a tag.</summary>
    private static int PortOf(ServiceEntry instance, string? endpointName)
    {
        if (endpointName is null)
        {
            return instance.Service.Port;
        }

        if (instance.Service.Ports?.Find(port => port.Name.Equals(endpointName, StringComparison.OrdinalIgnoreCase)) is { } named)
        {
            return named.Port;
        }

        return instance.Service.Tags?.Contains(endpointName, StringComparer.OrdinalIgnoreCase) == true ? instance.Service.Port : 0;
    }
}
