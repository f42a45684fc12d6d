using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Tests.ApiGateway;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.Reports;

public sealed class GatewayCountingTests : GatewayTest
{
    [Fact]
    public async Task Requests_are_counted_by_route_and_one_without_a_route_is_not_counted()
    {
        await AddBackendAsync("shop");
        Backends.Add(Fixed("dead", Ports.Take()));
        Serve(Listener("", Host("", At("/shop", "shop"), At("/dead", "dead"), At("/missing", "missing"))));

        foreach (string path in new[] { "/shop", "/dead", "/missing", "/nowhere" })
        {
            await CallAsync(Port, "GET " + path);
        }

        Assert.Equal(["out web> missing: 0 0 0 1", "out web>dead dead: 0 1 0 0", "out web>shop shop: 1 0 0 0"], Web.Plane.Traffic());
        Assert.Collection(
            Web.Plane.Failures().Order(StringComparer.Ordinal),
            static failure => Assert.StartsWith("delivery [dead] connect to", failure),
            static failure => Assert.StartsWith("inbound [] route missing", failure));
        Assert.Equal([new PartFact(PartFact.Listener, "for-", $"http 127.0.0.1:{Port}")], Web.Plane.Facts());
    }

    [Fact]
    public void A_gateway_without_listeners_is_failing()
    {
        Serve(Array.Empty<GatewayListener>());

        Assert.Contains("has no listeners", Assert.Single(Web.Plane.Failures()));
    }

    [Fact]
    public void A_listener_s_certificate_is_reported_and_fails_when_it_expires()
    {
        Certificates = Certificates.Add("shop", Certificate("shop", "shop.test"));
        Serve(Listener("") with { Tls = new() { Certificates = ["shop"] } });
        Assert.Empty(Web.Plane.Failures());
        PartFact fact = Assert.Single(Web.Plane.Facts(), static fact => fact.Kind == PartFact.Certificate);
        Assert.Matches(@"^\d{4}-\d\d-\d\dT[\d:]{8}Z$", fact.Value);

        Time.Advance(TimeSpan.FromDays(2));

        Assert.Equal(["proxy-certificate [listeners] certificate shop has expired"], Web.Plane.Failures());
    }

    private static GatewayRule At(string path, string backend) => Rule(backend, $"'Match':{{'PathPrefix':'{path}'}}");
}
