using Microsoft.Extensions.ServiceDiscovery;

namespace K8sConsul.Extensions.Discovery;

/// <summary>The service that a URL names. Pure.</summary>
/// <param name="Name">In any case: a URL has small letters, and the catalog ignores case in a lookup.</param>
/// <param name="Datacenter">Null for the agent's.</param>
internal sealed record ServiceTarget(string Name, string? Datacenter)
{
    /// <param name="hasOtherProviders">
    /// Whether anything else can resolve a host. If so, <c>example.org</c> is never looked up, or anyone who may register a service
    /// could divert the calls to that host.
    /// </param>
    /// <returns>Null for the name of a host: one with a port or another domain, an IP address, or <c>localhost</c>.</returns>
    public static ServiceTarget? Of(ServiceEndpointQuery query, ConsulDiscoveryOptions options, bool hasOtherProviders)
    {
        string host = query.ServiceName;
        bool hasPort = query.ToString()?.Split("://")[^1].Contains(':', StringComparison.Ordinal) == true;
        if (host.Length == 0 || hasPort)
        {
            return null;
        }

        if (options.Aliases.TryGetValue(host, out string? service))
        {
            return new ServiceTarget(service, options.Datacenter);
        }

        if (InConsulDomain(host, options.Datacenter) is { } target)
        {
            return target;
        }

        bool isHost = host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || Uri.CheckHostName(host) is UriHostNameType.IPv4
            || (hasOtherProviders && host.Contains('.', StringComparison.Ordinal));
        return isHost ? null : new ServiceTarget(host, options.Datacenter);
    }

    public override string ToString() => Datacenter is null ? Name : $"{Name} in {Datacenter}";

    /// <summary>The forms of Consul's DNS, except that all labels before <c>service</c> are the name, and none is a tag.</summary>
    private static ServiceTarget? InConsulDomain(string host, string? defaultDatacenter) => host.TrimEnd('.').Split('.') switch
    {
        [.. { Length: > 0 } name, "service", "consul"] => new ServiceTarget(string.Join('.', name), defaultDatacenter),
        [.. { Length: > 0 } name, "service", var datacenter, "consul"] => new ServiceTarget(string.Join('.', name), datacenter),
        [.. { Length: > 0 } name, "service", var datacenter, "dc", "consul"] => new ServiceTarget(string.Join('.', name), datacenter),
        _ => null,
    };
}
