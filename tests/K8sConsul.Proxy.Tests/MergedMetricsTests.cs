using System.Net;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

public sealed class MergedMetricsTests : MeshTest
{
    [Theory]
    [InlineData("/own/", true)]
    [InlineData("http://127.0.0.1:SELF/own/?b=2", true)]
    [InlineData("/own", false)]
    [InlineData("/private", false)]
    [InlineData("http://127.0.0.1:OTHER/own/", false)]
    public async Task Only_a_redirect_to_the_same_page_is_followed(string location, bool isMerged)
    {
        int other = await StartServerAsync(TestServer.Echo("app"));
        int own = await StartServerAsync(context =>
        {
            if (context.Request.Path.Value != "/own")
            {
                return TestServer.Echo("app")(context);
            }

            context.Response.Redirect(location.Replace("SELF", $"{context.Connection.LocalPort}").Replace("OTHER", $"{other}"));
            return Task.CompletedTask;
        });
        var address = new IPEndPoint(IPAddress.Loopback, Ports.Take());
        var application = new Uri($"http://127.0.0.1:{own}/own?a=1");
        await using var endpoint = new Listener(address, MetricsEndpoint.Create(Runtime, application: application), Runtime);

        string metrics = await CallAsync(address.Port, "GET /metrics");

        Assert.StartsWith("200", metrics);
        Assert.Equal(isMerged, metrics.Contains("app GET", StringComparison.Ordinal));
        Assert.Equal(isMerged, metrics.Contains("app GET /own/?a=1", StringComparison.Ordinal));
    }
}
