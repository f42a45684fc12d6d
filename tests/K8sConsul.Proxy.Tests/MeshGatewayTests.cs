using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

/// <summary>The gateway of dc2, as any client of its port sees it.</summary>
public sealed class MeshGatewayTests : MeshGatewayTest
{
    private const string Subsets = "{'Kind':'service-resolver','Name':'db','Subsets':{'v1':{'Filter':'v1 in Service.Tags'}}}";

    private readonly Sidecar _gateway;

    public MeshGatewayTests()
        : base(outsiderBound: 2) => _gateway = AddGateway("dc2");

    [Theory]
    [InlineData("db.default.dc2.internal.TD", "db")]
    [InlineData("DB.Default.DC2.internal.TD", "db")]
    [InlineData("v1.db.default.dc2.internal.TD", "v1.db")]
    [InlineData("a.b.default.dc2.internal.TD", "a.b")]
    [InlineData("anything.dc3.internal.TD", "dc3.dc")]
    [InlineData("v2.db.default.dc2.internal.TD", null)]
    [InlineData("b.default.dc2.internal.TD", null)]
    [InlineData("db.default.dc2.query.TD", null)]
    [InlineData("db.default.dc2.internal.other.consul", null)]
    [InlineData("db.default.dc4.internal.TD", null)]
    [InlineData("db.default.xdc3.internal.TD", null)]
    [InlineData("dc3.internal.TD", null)]
    public async Task Whole_names_choose_the_target(string name, string? target)
    {
        AddGateway("dc3");
        await AddInstanceAsync("dc2", "db");
        await AddInstanceAsync("dc2", "dotted", name: "a.b");

        var listener = (MeshListenerConfig)Assert.Single(SnapshotOf(_gateway, Subsets).Config.Listeners);

        Assert.Equal(target, listener.Table.Find(name.Replace("TD", TestCa.TrustDomain))?.Cluster.Label);
    }

    [Fact]
    public async Task A_subset_selects_its_instances_and_does_not_hide_a_service()
    {
        AddGateway("dc1");
        (await AddInstanceAsync("dc2", "one")).Filter = "v1";
        (await AddInstanceAsync("dc2", "two")).Filter = "v2";
        string[] entries = [Mode("local"), Subsets[..^1] + ",'Failover':{'*':{'Datacenters':['dc2']}},'DefaultSubset':'v1'}"];
        ApplyEverywhere(entries);
        Assert.Equal(["200 one GET /", "200 one GET /"], [await CallAsync(), await CallAsync()]);

        await AddInstanceAsync("dc2", "other", name: "v1.db");
        ProxyConfig config = SnapshotOf(_gateway, entries).Config;
        Assert.Contains("the subset v1 of db is not served", Assert.Single(config.Warnings));
        Assert.Equal("v1.db", ((MeshListenerConfig)config.Listeners[0]).Table.Find(NameOf("v1.db", "dc2"))!.Cluster.Query.Name);
    }

    [Fact]
    public async Task Only_a_name_of_the_catalog_is_watched_and_only_from_its_first_connection()
    {
        await AddInstanceAsync("dc2", "db");
        await AddInstanceAsync("dc2", "other", name: "other");
        ApplyEverywhere();
        ConcurrentQueue<string> demanded = [];
        ProxySnapshot whole = SnapshotOf(_gateway);
        await using var plane = new DataPlane(Runtime);
        await _gateway.Plane.DisposeAsync();
        plane.Apply(whole with { Instances = [], Demand = query => demanded.Enqueue(query.Name) });
        Assert.Null(plane.NotReady());

        Assert.Equal(Closed, await SendHelloAsync(NameOf("unknown", "dc2")));
        Task<string> waiting = SendHelloAsync(NameOf("db", "dc2"));
        await Eventually.TrueAsync(() => !demanded.IsEmpty, "the gateway asks for instances");
        plane.Apply(whole);

        Assert.Equal(Relayed, await waiting);
        Assert.Equal(["db"], demanded);
    }

    [Fact]
    public async Task A_hello_in_tiny_records_is_relayed_as_it_came()
    {
        using var target = new TcpListener(IPAddress.Loopback, 0);
        byte[] hello = Hellos.InRecordsOf(1, await Hellos.ForAsync(NameOf("db", "dc3")));
        await using NetworkStream caller = await ConnectTowardAsync(target);

        foreach (byte next in hello)
        {
            caller.WriteByte(next);
        }

        await using var callee = new NetworkStream(await target.AcceptSocketAsync().InTimeAsync(), ownsSocket: true);
        byte[] received = new byte[hello.Length];
        await callee.ReadExactlyAsync(received);
        Assert.Equal(hello, received);
    }

    [Fact]
    public async Task A_caller_cannot_keep_its_half_open_after_the_target_is_gone()
    {
        using var target = new TcpListener(IPAddress.Loopback, 0);
        await using NetworkStream caller = await ConnectTowardAsync(target);
        await caller.WriteAsync(await Hellos.ForAsync(NameOf("db", "dc3")));
        using Socket callee = await target.AcceptSocketAsync().InTimeAsync();
        callee.Shutdown(SocketShutdown.Send);
        Assert.Equal(Closed, await AnswerAsync(caller));

        callee.Close(timeout: 0);

        await Time.SkipPausesAsync(LinkMonitor.Interval, () => _gateway.Plane.SocketCount == 0, "the gateway closes the connection");
    }

    [Fact]
    public async Task Clients_without_a_usable_hello_are_closed_and_a_health_check_is_no_error()
    {
        ApplyEverywhere();
        (await ConnectAsync(_gateway.Port)).Dispose();
        await using NetworkStream slow = await ConnectAsync(_gateway.Port);
        await slow.WriteAsync(new byte[] { 22, 3, 1, 2, 0, 1 });
        Assert.Equal(Closed, await CallAsync(_gateway.Port));
        Assert.Equal(Closed, await SendHelloAsync(string.Empty));

        Time.Advance(MeshTls.HandshakeTimeout);

        Assert.Equal(Closed, await AnswerAsync(slow));
        Assert.Contains("source='',destination='gateway-dc2',cause='tls_protocol_error'} 3\n", await MetricsAsync());
    }

    [Fact]
    public async Task Silent_clients_take_no_place_from_callers_whose_number_is_bounded()
    {
        await AddInstanceAsync("dc2", "db");
        _gateway.Config[ConfigKeys.MaxInboundConnections] = 1L;
        ApplyEverywhere();
        await using NetworkStream oldest = await ConnectAsync(_gateway.Port);
        await using NetworkStream silent = await ConnectAsync(_gateway.Port);
        await using NetworkStream caller = await ConnectAsync(_gateway.Port);
        Assert.Equal(Closed, await AnswerAsync(oldest));
        await Eventually.TrueAsync(() => _gateway.Plane.SocketCount == 2, "the oldest connection has ended");

        await caller.WriteAsync(await Hellos.ForAsync(NameOf("db", "dc2")));

        Assert.Equal(Relayed, await AnswerAsync(caller));
        Assert.Equal(Closed, await SendHelloAsync(NameOf("db", "dc2")));
        Assert.Contains("overflows_total{direction='outbound',source='gateway-dc2',destination='db'} 1\n", await MetricsAsync());
    }

    [Fact]
    public async Task A_call_from_another_datacenter_is_not_forwarded_to_a_third()
    {
        // The caller has an outdated address for dc3, which now belongs to the gateway of dc2.
        Sidecar third = AddGateway("dc3");
        await AddInstanceAsync("dc3", "far");
        string[] entries = [Mode("remote"), ToDc2.Replace("dc2", "dc3")];
        ApplyEverywhere(entries);
        WanAddresses[third] = new IPEndPoint(IPAddress.Loopback, _gateway.Port);
        Web.Plane.Apply(SnapshotOf(Web, entries));

        Assert.Equal(Closed, await CallAsync());
        Assert.Contains(Log.Lines, line => line.Contains("its caller is in another datacenter"));
        Assert.Equal(Relayed, await SendHelloAsync(NameOf("db", "dc3")));
    }

    [Fact]
    public async Task A_listener_for_the_WAN_serves_only_local_names()
    {
        int wan = Ports.Take();
        AddGateway("dc3");
        await AddInstanceAsync("dc2", "near");
        await AddInstanceAsync("dc3", "far");
        var address = new Dictionary<string, object?> { ["address"] = "127.0.0.1", ["port"] = (long)wan };
        _gateway.Config[ConfigKeys.BindAddresses] = new Dictionary<string, object?> { ["wan"] = address };
        ApplyEverywhere();

        Assert.Equal(Relayed, await SendHelloAsync(NameOf("db", "dc2"), wan));
        Assert.Equal(Closed, await SendHelloAsync(NameOf("db", "dc3"), wan));
        Assert.Equal(Relayed, await SendHelloAsync(NameOf("db", "dc3")));
    }

    [Theory]
    [InlineData("10.0.0.2", "10.0.0.1", false)]
    [InlineData("100.64.0.1", "192.168.0.1", false)]
    [InlineData("192.0.2.1", "192.0.2.2", false)]
    [InlineData("192.0.2.1", "10.0.0.1", true)]
    [InlineData("2001:db8::1", "fd00::1", true)]
    public void A_public_caller_of_a_private_address_is_foreign(string caller, string own, bool isForeign)
    {
        var listener = (MeshListenerConfig)SnapshotOf(_gateway).Config.Listeners[0];

        Assert.Equal(isForeign, CallerOrigin.WhyForeign(listener, [], IPAddress.Parse(caller), IPAddress.Parse(own)) is not null);
    }

    [Theory]
    [InlineData("192.0.2.1", true, "192.0.2.1:8443")]
    [InlineData("192.0.2.1", false, "")]
    [InlineData("10.0.0.1", true, "")]
    public void A_tagged_address_is_for_the_WAN_only_if_it_has_its_own_listener(string wan, bool bindsTagged, string expected)
    {
        var tagged = new Dictionary<string, FeedAddress> { ["wan"] = new() { Address = wan, Port = 8443 } };
        var service = new FeedService { Address = "10.0.0.1", Port = 8443, TaggedAddresses = tagged };

        var addresses = GatewayAddresses.WanOnly(service, new() { Gateway = new() { BindsTaggedAddresses = bindsTagged } });

        Assert.Equal(expected, string.Join(' ', addresses));
    }

    [Fact]
    public async Task An_address_that_leads_back_to_the_gateway_causes_no_loop()
    {
        WanAddresses[AddGateway("dc3")] = new IPEndPoint(IPAddress.Loopback, _gateway.Port);
        ApplyEverywhere();

        Assert.Equal(Closed, await SendHelloAsync(NameOf("db", "dc3")));
        Assert.Equal(1, await RelayedAsync(_gateway, "dc3.dc"));
        Assert.Contains("cause='proxy_loop_detected'} 1\n", await MetricsAsync());
    }

    [Fact]
    public async Task A_service_without_instances_does_not_eject_the_gateway_of_its_datacenter()
    {
        AddGateway("dc3");
        (await AddInstanceAsync("dc3", "down")).IsHealthy = false;
        ApplyEverywhere();

        for (int i = 0; i <= Upstreams.Suspicion.FailuresMin; i++)
        {
            Assert.Equal(Closed, await SendHelloAsync(NameOf("db", "dc3")));
        }

        Assert.Contains(Log.Lines, line => line.Contains("0 of 1 instances healthy"));
        Assert.DoesNotContain("ejections_total", await MetricsAsync());
    }

    [Theory]
    [InlineData(ConfigKeys.RemoteKeepAlive, "true", 1, 9)]
    [InlineData(ConfigKeys.RemoteKeepAlive, "false", 0, 9)]
    [InlineData(ConfigKeys.RemoteKeepAliveTime, "60", 1, 60)]
    [InlineData(ConfigKeys.RemoteKeepAliveTime, "100000", 1, 32767)]
    public void The_keep_alive_between_gateways_follows_its_keys(string key, string value, int isOn, int idleSeconds)
    {
        _gateway.Config[key] = value;
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, optionValue: true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 9);

        ((MeshListenerConfig)SnapshotOf(_gateway).Config.Listeners[0]).RemoteKeepAlive?.ApplyTo(socket);

        Assert.Equal(isOn, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(idleSeconds, socket.GetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime));
    }

    private async Task<string> SendHelloAsync(string name, int? port = null)
    {
        byte[] hello = await Hellos.ForAsync(name);
        await using NetworkStream stream = await ConnectAsync(port ?? _gateway.Port);
        await stream.WriteAsync(hello);
        return await AnswerAsync(stream);
    }

    /// <summary>Makes a plain listener the gateway of dc3, and connects to the gateway of dc2.</summary>
    private Task<NetworkStream> ConnectTowardAsync(TcpListener target)
    {
        target.Start();
        WanAddresses[AddGateway("dc3")] = target.LocalEndpoint;
        ApplyEverywhere();
        return ConnectAsync(_gateway.Port);
    }
}
