using System.Collections.Concurrent;
using System.Net.Security;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Tests.Support;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>What happens to clients while the gateway changes.</summary>
[CiTier]
public sealed class ChangeTests : GatewayTest
{
    [Fact]
    public async Task No_request_fails_and_no_pool_is_lost_while_routes_endpoints_and_certificates_change()
    {
        ConcurrentDictionary<string, bool> connections = [];
        int steady = await AddBackendAsync("a", context =>
        {
            connections[context.Connection.Id] = true;
            return TestServer.Echo("a")(context);
        });
        int[] rolling = [await StartServerAsync(TestServer.Echo("b")), await StartServerAsync(TestServer.Echo("b"))];
        ServerCertificate[] certificates = [Certificate("0", "shop.test"), Certificate("1", "shop.test")];
        Change(0);
        await using SslStream lasting = await HandshakeAsync("shop.test");
        using var done = new CancellationTokenSource();
        Task[] clients = [.. Enumerable.Range(0, 2).Select(_ => Task.Run(CallUntilDoneAsync))];

        for (int round = 1; round <= 30; round++)
        {
            Change(round);
            Assert.Equal("200 a GET /steady", await SendRawAsync(lasting, "GET /steady"));
            Assert.Equal($"{round / 5 % 2}", await SubjectAsync("shop.test"));
        }

        await done.CancelAsync();
        await Task.WhenAll(clients).InTimeAsync();
        Assert.Single(connections);

        void Change(int round)
        {
            string name = $"b{round / 3}";
            Backends.Clear();
            Backends.AddRange(Fixed("a", steady), Fixed(name, rolling[round % 2]));
            Certificates = Certificates.SetItem("shop", certificates[round / 5 % 2]);
            GatewayListener listener = Listener("", Host("", Rule("a", "'Match':{'PathExact':'/steady'}"), Rule(name)));
            Serve(listener with { Tls = new() { Certificates = ["shop"] } });
        }

        async Task CallUntilDoneAsync()
        {
            while (!done.IsCancellationRequested)
            {
                await using SslStream tls = await HandshakeAsync("shop.test");
                for (int i = 0; i < 20; i++)
                {
                    Assert.Equal("200 b GET /", await SendRawAsync(tls));
                }
            }
        }
    }

    [Fact]
    public async Task A_route_moves_to_a_mesh_service_when_the_agent_has_described_it_or_is_late()
    {
        await AddBackendAsync("a");
        Serve(Rule("a"));
        Backends.Add(InMesh("db"));

        Serve(Rule("db"));
        Assert.Equal("200 a GET /", await GetAsync());

        Time.Advance(SnapshotComposer.ChangeDelayMax);
        Serve(Rule("db"));
        Assert.StartsWith("503", await GetAsync());
        Assert.Null(Web.Plane.NotReady());

        UseMesh(await AddServiceAsync(), Http);
        Serve(Rule("db"));
        Assert.Equal("200 db GET /", await GetAsync());
    }

    [Fact]
    public void A_gateway_with_only_mesh_backends_is_not_ready_without_the_agent()
    {
        Backends.Add(InMesh("db"));
        Serve(Rule("db"));
        Time.Advance(SnapshotComposer.StartDelayMax);
        Serve(Rule("db"));

        Assert.StartsWith("waiting", Web.Plane.NotReady());
    }

    [Fact]
    public void A_gateway_with_fixed_backends_waits_for_the_agent_until_the_start_delay_is_over()
    {
        Backends.AddRange(Fixed("a", 1), InMesh("db"));
        Serve(Rule("a"), Rule("db"));

        Time.Advance(SnapshotComposer.StartDelayMax - TimeSpan.FromSeconds(1));
        Serve(Rule("a"), Rule("db"));
        Assert.Equal("waiting for the agent", Composer.NotReady);
        Assert.Equal(TimeSpan.FromSeconds(1), Composer.NextDue);

        Time.Advance(TimeSpan.FromSeconds(1));
        Serve(Rule("a"), Rule("db"));
        Assert.Null(Composer.NotReady);
    }

    [Fact]
    public void A_change_of_endpoints_is_not_compiled()
    {
        Backends.Add(Fixed("a", 1));
        Serve(Rule("a"));
        object? before = Web.Plane.Config;

        Backends[0] = Fixed("a", 1, 2);
        Serve(Rule("a"));

        Assert.Same(before, Web.Plane.Config);
        Assert.Equal(2, Assert.Single(Web.Plane.Status()!.Targets).Instances.Count);
    }
}
