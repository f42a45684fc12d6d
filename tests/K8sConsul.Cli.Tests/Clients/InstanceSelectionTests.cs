using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Discovery;
using Microsoft.Extensions.ServiceDiscovery;

namespace K8sConsul.Clients.Tests;

public sealed class InstanceSelectionTests
{
    [Theory]
    [InlineData("http://api", "http://10.0.0.1:1/ http://10.0.0.2:2/")]
    [InlineData("https://api", "https://10.0.0.1:1/ https://10.0.0.3:3/")]
    [InlineData("https+http://api", "https://10.0.0.3:3/")]
    public void An_instance_is_never_called_with_another_scheme_than_it_states(string url, string expected) =>
        Assert.Equal(expected, Select(url, Instance("10.0.0.1", 1), Instance("10.0.0.2", 2, "http"), Instance("10.0.0.3", 3, "https")));

    [Fact]
    public void An_instance_without_a_scheme_gets_the_last_one() =>
        Assert.Equal("http://10.0.0.1:1/", Select("https+http://api", Instance("10.0.0.1", 1)));

    [Theory]
    [InlineData("passing", false, 1)]
    [InlineData("warning", false, 1)]
    [InlineData("warning", true, 0)]
    [InlineData("critical", false, 0)]
    [InlineData("unknown", false, 0)]
    public void The_worst_check_decides(string status, bool onlyPassing, int count)
    {
        ServiceEntry instance = Instance("10.0.0.1", 1);
        instance.Checks = [new() { Status = "passing" }, new() { Status = status }];
        Assert.Equal(count, InstanceSelection.Select([instance], Query("http://api"), onlyPassing).Length);
    }

    [Theory]
    [InlineData("", 80, "http://10.9.9.9/")]
    [InlineData("fd00::1", 1, "http://[fd00::1]:1/")]
    [InlineData("db.example.org", 1, "http://db.example.org:1/")]
    [InlineData("a/b?c", 1, "")]
    [InlineData("10.0.0.1", 0, "")]
    public void An_instance_needs_a_host_and_a_port(string address, int port, string expected) =>
        Assert.Equal(expected, Select("http://api", Instance(address, port)));

    [Fact]
    public void An_endpoint_name_is_a_port_or_a_tag()
    {
        ServiceEntry named = Instance("10.0.0.1", 1);
        named.Service.Ports = [new() { Name = "GRPC", Port = 9 }];
        ServiceEntry tagged = Instance("10.0.0.2", 2);
        tagged.Service.Tags = ["grpc"];
        Assert.Equal("http://10.0.0.1:9/ http://10.0.0.2:2/", Select("http://_grpc.api", named, tagged, Instance("10.0.0.3", 3)));
    }

    private static ServiceEndpointQuery Query(string url)
    {
        Assert.True(ServiceEndpointQuery.TryParse(url, out ServiceEndpointQuery? query));
        return query;
    }

    private static string Select(string url, params ServiceEntry[] instances) =>
        string.Join<Uri>(' ', InstanceSelection.Select(instances, Query(url), onlyPassing: false));

    private static ServiceEntry Instance(string address, int port, string? scheme = null) => new()
    {
        Node = new CatalogNode { Address = "10.9.9.9" },
        Service = new NodeService { Address = address, Port = port, Meta = scheme is null ? null : new() { ["scheme"] = scheme } },
    };
}
