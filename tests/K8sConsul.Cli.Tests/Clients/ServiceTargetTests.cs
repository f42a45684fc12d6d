using K8sConsul.Extensions.Discovery;
using Microsoft.Extensions.ServiceDiscovery;

namespace K8sConsul.Clients.Tests;

public sealed class ServiceTargetTests
{
    private readonly ConsulDiscoveryOptions _options = new();

    [Theory]
    [InlineData("http://api", "api")]
    [InlineData("https+http://api", "api")]
    [InlineData("api", "api")]
    [InlineData("http://_grpc.api", "api")]
    [InlineData("http://api.service.consul", "api")]
    [InlineData("http://api.service.consul.", "api")]
    [InlineData("https+http://Shop.Api.Service.Consul", "shop.api")]
    [InlineData("http://order.service.service.consul", "order.service")]
    [InlineData("http://localhost.service.consul", "localhost")]
    [InlineData("http://api.service.dc2.consul", "api in dc2")]
    [InlineData("http://_grpc.shop.api.service.DC2.dc.consul", "shop.api in dc2")]
    [InlineData("http://service.consul", null)]
    [InlineData("http://api.service.other.peer.consul", null)]
    [InlineData("http://api.node.consul", null)]
    [InlineData("http://api.service.dc2.consul:8080", null)]
    [InlineData("http://api.service.consul.example.org", null)]
    [InlineData("http://api:8080", null)]
    [InlineData("https://example.org", null)]
    [InlineData("http://localhost", null)]
    [InlineData("http://10.0.0.1", null)]
    [InlineData("http://[::1]", null)]
    public void Only_names_of_services_are_looked_up(string url, string? service) => Assert.Equal(service, Target(url));

    [Theory]
    [InlineData("http://Shop.Api", "shop.api")]
    [InlineData("http://shop.api:80", null)]
    [InlineData("http://localhost", null)]
    [InlineData("http://10.0.0.1", null)]
    public void A_name_with_dots_is_a_service_if_nothing_else_could_resolve_it(string url, string? service) =>
        Assert.Equal(service, Target(url, hasOtherProviders: false));

    [Theory]
    [InlineData("http://api", "api in dc3")]
    [InlineData("http://api.service.consul", "api in dc3")]
    [InlineData("http://api.service.dc2.consul", "api in dc2")]
    [InlineData("http://shop.api", "Shop API in dc3")]
    public void The_options_supply_aliases_and_the_default_datacenter(string url, string service)
    {
        _options.Datacenter = "dc3";
        _options.Aliases["Shop.Api"] = "Shop API";
        Assert.Equal(service, Target(url));
    }

    private string? Target(string url, bool hasOtherProviders = true)
    {
        Assert.True(ServiceEndpointQuery.TryParse(url, out ServiceEndpointQuery? query));
        return ServiceTarget.Of(query, _options, hasOtherProviders)?.ToString();
    }
}
