using Microsoft.Extensions.ServiceDiscovery;

namespace K8sConsul.Extensions.Discovery;

/// <summary>Which instances service discovery uses.</summary>
public sealed class ConsulDiscoveryOptions
{
    /// <summary>The datacenter of services whose URL names none. Default: the agent's.</summary>
    public string? Datacenter { get; set; }

    /// <summary>
    /// Hosts of URLs, and the services that they stand for. With <c>Aliases["shop.api"] = "Shop.Api"</c>, <c>http://shop.api/</c> calls
    /// that service, and not a host in the domain <c>api</c>. An alias also reaches a service whose name no URL can hold.
    /// </summary>
    public IDictionary<string, string> Aliases { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>A filter expression that the instances of every service must match, such as <c>"v2" in Service.Tags</c>.</summary>
    public string? Filter { get; set; }

    /// <summary>Whether instances with a warning are left out. Critical ones always are.</summary>
    public bool OnlyPassing { get; set; }

    /// <summary>
    /// Whether requests to an endpoint keep the name of the original URL as their host, which TLS then verifies.
    /// By default, the host is the instance's address.
    /// </summary>
    public Func<ServiceEndpoint, bool> ShouldApplyHostNameMetadata { get; set; } = static _ => false;

    /// <summary>
    /// How many services the application can use at the same time. The lookup of one more fails with an
    /// <see cref="HttpRequestException"/>. Each service holds a connection to the agent, which allows 200 from one address by default
    /// (<c>limits.http_max_conns_per_client</c>). At least 1. Default: 128.
    /// </summary>
    public int MaxWatchedServices { get; set; } = 128;

    internal void Check()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxWatchedServices, 1);
        foreach (string service in Aliases.Values)
        {
            ArgumentException.ThrowIfNullOrWhiteSpace(service, nameof(Aliases));
        }
    }
}
