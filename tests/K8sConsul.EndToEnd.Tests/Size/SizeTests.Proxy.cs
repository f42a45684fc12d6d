using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Timing;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>A proxy with a real agent and a real server. The bytes are those between the proxy and its agent.</summary>
public abstract partial class SizeTests
{
    /// <summary>The chart's limit.</summary>
    private const int MeshGatewayMebibytes = 100;

    /// <summary>The chart gives sidecars no limit.</summary>
    private const int SidecarMebibytes = 256;

    [Fact]
    public async Task A_new_service_costs_a_transparent_sidecar_only_that_service()
    {
        await StartMeshAsync();
        CountingRelay relay = _site.Own(new CountingRelay(_site.Agent.HttpPort));
        string settings = $$""" "Mode": "transparent", "TransparentProxy": {"OutboundListenerPort": {{Ports.Take()}} } """;
        (string id, string token) = await _site.RegisterSidecarAsync(SizeSite.ServiceName(0), settings);
        using var admin = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{Ports.Take()}") };
        string[] command = [AgentProcess.Program, "connect", "proxy", "-proxy-id=" + id, "-admin-addr=" + admin.BaseAddress.Authority];
        LimitedProgram sidecar = _site.Start("sidecar", SidecarMebibytes, command, relay.Address, token);
        await _site.UntilAsync("the sidecar is ready", async () => (await admin.GetAsync("/ready")).IsSuccessStatusCode);
        await _site.UntilAsync("the sidecar waits for a change", () => relay.FeedRequests >= 2);

        // Reading the sidecar's status would cost more than the change. It lists only the first names, and these sort early.
        const int FirstNew = 10_000;
        Cost cost = await MeasureAsync(sidecar, () => relay.Bytes, async number =>
        {
            int requests = relay.FeedRequests;
            await _site.RegisterPodAsync(FirstNew + number);
            await _site.UntilAsync("the sidecar has applied a feed", () => relay.FeedRequests > requests);
        });

        Report(sidecar, $"transparent, {Services:N0} services", "a new service", cost, FeedChangeBytesMax);
        string last = SizeSite.ServiceName(FirstNew + Changes - 1);
        await _site.UntilAsync("the sidecar has " + last, async () => (await admin.GetStringAsync("/status")).Contains(last));
    }

    /// <summary>A gateway watches the instances of a service from its first call on, and a tenth of the services are called.</summary>
    [Fact]
    public async Task A_mesh_gateway_relays_to_a_new_service_without_reading_the_others_again()
    {
        using var instances = new TcpListener(IPAddress.Loopback, 0);
        instances.Start();
        int instancePort = ((IPEndPoint)instances.LocalEndpoint).Port;
        await StartMeshAsync(instancePort);
        string trustDomain = await _site.TrustDomainAsync();
        CountingRelay relay = _site.Own(new CountingRelay(_site.Agent.HttpPort));
        int port = Ports.Take();
        string[] command = [AgentProcess.Program, "connect", "proxy", "-gateway=mesh", "-register", $"-address=127.0.0.1:{port}"];
        LimitedProgram gateway = _site.Start("mesh gateway", MeshGatewayMebibytes, command, relay.Address);
        int called = Services / 10;
        for (int number = 0; number < called; number++)
        {
            await CallAsync(number);
        }

        Cost cost = await MeasureAsync(gateway, () => relay.Bytes, async number =>
        {
            await _site.RegisterPodAsync(Services + number, port: instancePort);
            await CallAsync(Services + number);
        });

        // The gateway names every service that it watches in its next request.
        long bytesMax = (2 * FeedChangeBytesMax) + (called * 256);
        Report(gateway, $"{Services:N0} services, {called} of them called", "a new service and its first call", cost, bytesMax);

        async Task CallAsync(int number)
        {
            string name = SniNames.Service(SizeSite.ServiceName(number), subset: "", "dc1", trustDomain);
            Task<Socket> accepted = instances.AcceptSocketAsync();
            await _site.UntilAsync($"the gateway relays a call to {name}", () => IsRelayedAsync(port, name, accepted));
            (await accepted).Dispose();
        }
    }

    /// <summary>Begins a TLS handshake, which ends when the gateway refuses the name or the instance accepts a connection.</summary>
    private static async Task<bool> IsRelayedAsync(int gatewayPort, string name, Task accepted)
    {
        using var client = new TcpClient();
        using var ended = new CancellationTokenSource();
        await client.ConnectAsync(IPAddress.Loopback, gatewayPort);
        await using var tls = new SslStream(client.GetStream());
        Task handshake = tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions { TargetHost = name }, ended.Token);
        await FirstTask.WaitAsync([accepted, handshake], TestContext.Current.CancellationToken).InTimeAsync();
        await ended.CancelAsync();
        await handshake.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return accepted.IsCompleted;
    }
}
