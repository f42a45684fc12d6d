using System.Net;
using System.Text.Json;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests;

/// <summary>A caller whose upstream is in another datacenter.</summary>
public sealed class GatewayModeTests : MeshGatewayTest
{
    private const string FailoverToDc3 =
        "{'Kind':'service-resolver','Name':'db','Failover':{'*':{'Datacenters':['dc2','dc3']}}}";

    [Theory]
    [InlineData("local", "tcp", 1, 1)]
    [InlineData("local", "http", 1, 1)]
    [InlineData("remote", "tcp", 0, 1)]
    [InlineData("remote", "http", 0, 1)]
    [InlineData("none", "tcp", 0, 0)]
    [InlineData("", "http", 0, 0)]
    public async Task The_mode_chooses_the_first_hop(string mode, string protocol, int viaLocal, int viaRemote)
    {
        (Sidecar local, Sidecar remote) = (AddGateway("dc1"), AddGateway("dc2"));
        await AddInstanceAsync("dc2", "far");
        IsFlatNetwork = true;
        ApplyEverywhere(Mode(mode, protocol), ToDc2);

        Assert.Equal("200 far GET /", await CallAsync());
        Assert.Equal((viaLocal, viaRemote), (await RelayedAsync(local, "dc2.dc"), await RelayedAsync(remote, "db")));
    }

    [Theory]
    [InlineData("local", "dc1")]
    [InlineData("local", "dc2")]
    [InlineData("remote", "dc2")]
    public async Task Without_a_healthy_gateway_it_dials_directly_and_warns_once(string mode, string missingIn)
    {
        Dictionary<string, Sidecar> gateways = new() { ["dc1"] = AddGateway("dc1"), ["dc2"] = AddGateway("dc2") };
        await AddInstanceAsync("dc2", "far");
        IsFlatNetwork = true;
        gateways[missingIn].IsHealthy = false;
        ApplyEverywhere(Mode(mode), ToDc2);
        ApplyEverywhere(Mode(mode), ToDc2);

        Assert.Equal("200 far GET /", await CallAsync());
        Assert.Equal(0, await RelayedAsync(gateways["dc2"], "db"));
        Assert.Single(Log.Lines, line => line.Contains("dialing directly") && line.Contains($"missing_in={missingIn}"));
        Assert.Contains($"db in dc2 is dialed directly: {missingIn} has no healthy mesh gateway", Web.Plane.Status()!.Warnings);

        gateways[missingIn].IsHealthy = true;
        ApplyEverywhere(Mode(mode), ToDc2);
        Assert.Equal("200 far GET /", await CallAsync());
        Assert.Equal(1, await RelayedAsync(gateways["dc2"], "db"));
        Assert.EndsWith("(mesh gateway)", Assert.Single(Web.Plane.Status()!.Targets).Instances[0].Address);
    }

    [Fact]
    public void An_old_agent_is_not_asked_for_gateways()
    {
        IsAgentCurrent = false;

        ProxyConfig config = SnapshotOf(Web, Mode("local"), ToDc2).Config;

        Assert.Equal("db", Assert.Single(Assert.Single(config.Clusters).Queries).Name);
        Assert.Contains("need an agent of release 2.1", Assert.Single(config.Warnings));
    }

    [Fact]
    public void It_is_not_ready_before_it_knows_the_gateways()
    {
        ProxySnapshot snapshot = SnapshotOf(Web, Mode("remote"), ToDc2);

        Web.Plane.Apply(snapshot with { Instances = snapshot.Instances.Remove(InstanceQuery.MeshGateways("dc2", wan: true)) });

        Assert.Equal("waiting for db", Web.Plane.NotReady());
    }

    [Fact]
    public async Task It_fails_over_by_the_health_of_the_instances_behind_the_gateway()
    {
        Sidecar second = AddGateway("dc2");
        AddGateway("dc1");
        AddGateway("dc3");
        Sidecar[] instances = [await AddInstanceAsync("dc1", "near"), await AddInstanceAsync("dc2", "far")];
        await AddInstanceAsync("dc3", "farther");
        List<string> answers = [];
        foreach (Sidecar? failing in (Sidecar?[])[null, .. instances])
        {
            failing?.IsHealthy = false;
            ApplyEverywhere(Mode("local"), FailoverToDc3);
            answers.Add(await CallAsync());
        }

        Assert.Equal(["200 near GET /", "200 far GET /", "200 farther GET /"], answers);
        Assert.Equal(1, await RelayedAsync(second, "db"));
        Assert.DoesNotContain(Log.Lines, line => line.Contains("Call failed"));
    }

    [Fact]
    public async Task Requests_reach_several_instances_behind_one_address_and_later_a_new_one()
    {
        Sidecar gateway = AddGateway("dc2");
        WanAddresses[AddGateway("dc2", "replica")] = new IPEndPoint(IPAddress.Loopback, gateway.Port);
        await AddInstanceAsync("dc2", "a");
        await AddInstanceAsync("dc2", "b");
        ApplyEverywhere(Mode("remote", "http"), ToDc2);

        Assert.Equal(["a", "b"], (await GetManyAsync(GatewayPools.CountMin * GatewayPools.RequestsMin)).Distinct().Order());
        Assert.Equal(GatewayPools.CountMin, await RelayedAsync(gateway, "db"));

        await AddInstanceAsync("dc2", "c");
        ApplyEverywhere(Mode("remote", "http"), ToDc2);
        Assert.DoesNotContain("c", await GetManyAsync(GatewayPools.CountMin));
        Time.Advance(GatewayPools.Lifetime);
        Assert.Contains("c", await GetManyAsync(GatewayPools.CountMin));
    }

    [Fact]
    public async Task Connections_move_away_from_a_second_hop_that_leaves()
    {
        AddGateway("dc1");
        Sidecar leaving = AddGateway("dc2", "leaving");
        await AddInstanceAsync("dc2", "far");
        ApplyEverywhere(Mode("local", "http"), ToDc2);
        await GetManyAsync(GatewayPools.CountMin);

        AddGateway("dc2");
        leaving.IsHealthy = false;
        ApplyEverywhere(Mode("local", "http"), ToDc2);

        await leaving.Plane.DrainAsync(inboundOnly: true).InTimeAsync();
        Assert.Equal(["far"], await GetManyAsync(1));
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("http")]
    public async Task One_broken_instance_behind_the_only_gateway_fails_no_call(string protocol)
    {
        AddGateway("dc2");
        await AddInstanceAsync("dc2", "works");
        Sidecar broken = await AddInstanceAsync("dc2", "broken");
        broken.Proxy = broken.Proxy with { LocalServicePort = Ports.Take() };
        ApplyEverywhere(Mode("remote", protocol), ToDc2);

        for (int i = 0; i < 4; i++)
        {
            Assert.Equal("200 works GET /", await SkipPausesAsync(CallAsync()));
        }
    }

    [Fact]
    public async Task It_follows_a_changed_WAN_address_and_skips_a_gateway_that_refuses()
    {
        Sidecar gateway = AddGateway("dc2");
        WanAddresses[gateway] = WanAddresses[AddGateway("dc2", "gone")] = new IPEndPoint(IPAddress.Loopback, Ports.Take());
        await AddInstanceAsync("dc2", "far");
        ApplyEverywhere(Mode("remote"), ToDc2);
        Assert.Equal("closed", await CallAsync());
        Assert.Contains("connect_failures_total{direction='outbound',source='web',destination='db'} 1\n", await MetricsAsync());

        WanAddresses[gateway] = new DnsEndPoint("localhost", gateway.Port);
        ApplyEverywhere(Mode("remote"), ToDc2);
        Assert.Equal(["200 far GET /", "200 far GET /"], [await CallAsync(), await CallAsync()]);
    }

    [Fact]
    public async Task Intentions_judge_the_caller_and_not_the_gateway()
    {
        AddGateway("dc1");
        AddGateway("dc2");
        await AddInstanceAsync("dc2", "far");
        ApplyEverywhere(Mode("local", "http"), ToDc2, DenyIf("'PathPrefix':'/admin'"));

        Assert.Equal("200 far GET /", await CallAsync());
        Assert.StartsWith("403", await CallAsync("GET /admin"));
    }

    [Theory]
    [InlineData("'Address':'10.0.0.2','TaggedAddresses':{'wan':{'Address':'192.0.2.2','Port':443}}", "10.0.0.2:8443", "192.0.2.2:443")]
    [InlineData("'TaggedAddresses':{'wan':{'Address':'gw.example'}}", "10.0.0.1:8443", "Unspecified/gw.example:8443")]
    [InlineData("'Address':'10.0.0.2','TaggedAddresses':{'wan':{'Address':'','Port':443}}", "10.0.0.2:8443", "10.0.0.2:8443")]
    [InlineData("'Address':''", "10.0.0.1:8443", "192.0.2.1:8443")]
    public void A_gateway_has_an_address_for_each_network(string service, string lan, string wan)
    {
        string json = "[{'Node':{'Address':'10.0.0.1','TaggedAddresses':{'wan':'192.0.2.1'}},'Service':{'Port':8443," + service + "}}]";
        using var entries = JsonDocument.Parse(json.Replace('\'', '"'));

        Assert.Equal((lan, wan), (AddressFor(isWan: false), AddressFor(isWan: true)));

        string AddressFor(bool isWan) =>
            $"{Assert.Single(CatalogReader.Entries(entries.RootElement, InstanceQuery.MeshGateways("dc2", isWan)))!.Address.EndPoint}";
    }
}
