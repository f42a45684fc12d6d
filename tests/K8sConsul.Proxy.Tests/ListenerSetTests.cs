using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

public sealed class ListenerSetTests
{
    /// <summary>The clock stands still, so a bind that fails is never tried again.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_port_that_gets_another_kind_of_handler_opens_again_at_once(bool hasHandoverSocket)
    {
        var log = new CollectingLogger<ListenerSetTests>();
        SharedSockets? sockets = hasHandoverSocket ? new(new UnixDomainSocketEndPoint("unused")) : null;
        sockets?.TakeCharge();
        await using var runtime = new ProxyRuntime(log, new ManualTime(DateTimeOffset.UtcNow)) { SharedSockets = sockets };
        await using var listeners = new ListenerSet(runtime, runtime.Jobs);
        int port = Ports.Take();
        var config = new MetricsListenerConfig(new IPEndPoint(IPAddress.Loopback, port));
        listeners.Update([(config, new ClosingHandler())]);
        Assert.Equal("closed", await MeshTest.CallAsync(port));

        listeners.Update([(config, new StatusHandler((_, _, _) => Task.FromResult(StatusResponse.Ok), runtime.Time))]);

        await Eventually.TrueAsync("the new handler serves", async () => await MeshTest.CallAsync(port) == "200 ok\n");
        Assert.DoesNotContain(log.Lines, line => line.Contains("Cannot listen", StringComparison.Ordinal));
    }

    private sealed class ClosingHandler : ListenerHandler
    {
        public override Task ServeAsync(Connection connection) => Task.CompletedTask;
    }
}
