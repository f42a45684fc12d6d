using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Gateways;

namespace K8sConsul.Proxy.Tests;

public sealed class GatewayAddressTests
{
    private const string NoDefault = "'envoy_gateway_no_default_bind':true";
    private const string Tagged = "'envoy_gateway_bind_tagged_addresses':true";
    private const string Named = "'envoy_gateway_bind_addresses':";

    [Theory]
    [InlineData("", null, "10.0.0.1:8443", 0)]
    [InlineData("'bind_address':'0.0.0.0'", null, "0.0.0.0:8443", 0)]
    [InlineData(Tagged, null, "10.0.0.1:8443 192.0.2.1:443", 1)]
    [InlineData(Tagged, 80, "10.0.0.1:80 192.0.2.1:80", 1)]
    [InlineData(NoDefault, null, "10.0.0.1:8443", 1)]
    [InlineData(NoDefault + "," + Named + "{'a':{'Address':'::1','Port':1}}", null, "[::1]:1", 0)]
    [InlineData(Named + "[{'a':[{'address':'10.0.0.2','port':1}]}]", null, "10.0.0.2:1 10.0.0.1:8443", 0)]
    [InlineData(Named + "{'all':{'address':'0.0.0.0'},'six':{'address':'::1'}}", null, "0.0.0.0:8443 [::1]:8443", 0)]
    [InlineData(Named + "{'all':{'address':'::'},'four':{'address':'0.0.0.0'}}", null, "[::]:8443", 0)]
    [InlineData(Named + "{'a':{'address':'10.0.0.2','port':70000},'b':'10.0.0.3:1'}", null, "10.0.0.1:8443", 2)]
    public void The_keys_choose_the_addresses(string config, int? port, string expected, int warningCount)
    {
        string json = "{'Service':{'Kind':'mesh-gateway','Address':'10.0.0.1','Port':8443,'Proxy':{'Config':{" + config + "}},"
            + "'TaggedAddresses':{'lan':{'Address':'10.0.0.1','Port':8443},'wan':{'Address':'192.0.2.1','Port':443},"
            + "'name':{'Address':'gateway.example','Port':443}}}}";
        FeedService service = MeshJson.Parse<ProxyFeed>(Encoding.UTF8.GetBytes(json.Replace('\'', '"'))).Service;
        List<string> warnings = [];

        var addresses = GatewayAddresses.Of(service, ProxySettings.Read(service.Proxy.Config, service.Kind, warnings), warnings, port);

        Assert.Equal(expected, string.Join(' ', addresses));
        Assert.Equal(warningCount, warnings.Count);
    }
}
