using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

/// <summary>A proxy that serves keeps serving while parts of the control path are away.</summary>
public sealed class ControlOutageTests : MeshTest
{
    private static readonly IPAddress[] _first = [IPAddress.Loopback];
    private static readonly IPAddress[] _second = [IPAddress.IPv6Loopback];

    private Task<IPAddress[]> _dns = Task.FromResult(_first);

    private static Task<IPAddress[]> NoSuchHost => Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound));

    [Fact]
    public async Task Only_the_upstreams_of_the_start_delay_readiness()
    {
        Sidecar db = await AddServiceAsync();
        Web.Plane.Apply(new ProxySnapshot(ConfigCompiler.Compile(Web.Feed([])), Web.Credentials, []));
        Assert.Equal("waiting for db", Web.Plane.NotReady());
        Apply();

        string failover = "{'Kind':'service-resolver','Name':'db','Failover':{'*':{'Service':'spare'}}}";
        Web.Plane.Apply(new ProxySnapshot(ConfigCompiler.Compile(Web.Feed(Entries(failover))), Web.Credentials, []));

        Assert.Null(Web.Plane.NotReady());
        Assert.Equal($"200 {db.Name} GET /", await CallAsync());
    }

    [Theory]
    [InlineData("tcp strict", "tcp strict", "http permissive")]
    [InlineData("http permissive", "http strict", "http strict")]
    [InlineData("tcp strict", "grpc strict", "grpc permissive")]
    public void Without_its_registration_a_proxy_adopts_only_central_settings_that_change(string first, string last, string expected)
    {
        ProxyFeed registered = Feed("http permissive") with { Entries = [new IngressGatewayEntry(), .. Entries(DenyWeb)] };

        ProxyFeed combined = FeedFollower.Combine(registered, Feed(first), Feed(last));

        Assert.Equal(expected, $"{combined.Service.Proxy.Config["protocol"]} {combined.Service.Proxy.MutualTlsMode}");
        Assert.IsType<IngressGatewayEntry>(Assert.Single(combined.Entries));

        static ProxyFeed Feed(string settings)
        {
            string[] values = settings.Split(' ');
            var proxy = new FeedProxy { Config = new Dictionary<string, object?> { ["protocol"] = values[0] }, MutualTlsMode = values[1] };
            return new ProxyFeed { Service = new() { Proxy = proxy } };
        }
    }

    [Theory]
    [InlineData("permissive", true, "strict", "strict", "strict")]
    [InlineData("strict", true, "strict", "permissive", "permissive")]
    [InlineData("strict", false, "", "permissive", "strict")]
    [InlineData("permissive", false, "", "", "permissive")]
    public void Without_its_registration_a_proxy_admits_plain_text_only_if_it_would_with_it(
        string mode, bool inherits, string first, string last, string expected)
    {
        ProxyFeed combined = FeedFollower.Combine(Feed(mode) with { InheritsMutualTlsMode = inherits }, Feed(first), Feed(last));

        Assert.Equal(expected, combined.Service.Proxy.MutualTlsMode);

        static ProxyFeed Feed(string value) => new() { Service = new() { Proxy = new() { MutualTlsMode = value } } };
    }

    [Fact]
    public void Losing_the_registration_keeps_the_deny_for_a_setting_that_cannot_be_enforced()
    {
        var proxy = new FeedProxy { Config = new Dictionary<string, object?> { ["envoy_public_listener_json"] = "{}" } };
        var registered = new ProxyFeed { Service = new() { Proxy = proxy }, Entries = Entries(DenyWeb.Replace("web", "*")) };
        var open = new ProxyFeed { DefaultAllow = true };

        Assert.Equal(registered.Entries, FeedFollower.Combine(registered, open, open).Entries);

        // An agent of release 2.0 sends no such deny, so its proxy must go on following the intentions.
        ProxyFeed denying = open with { Entries = Entries(DenyWeb) };
        Assert.Equal(denying.Entries, FeedFollower.Combine(registered with { Entries = [] }, open, denying).Entries);
    }

    [Fact]
    public void Without_its_registration_a_sidecar_follows_JWT_providers_and_rate_limits()
    {
        ConfigEntry[] before = Entries(Provider("sso", "withdrawn"), Provider("other", "kept"));
        var registered = new ProxyFeed { Service = new() { Kind = ServiceKinds.Sidecar }, Entries = before };
        var byName = new ProxyFeed
        {
            Entries = Entries(Provider("sso", "replaced"), Provider("added", "new")),
            RateLimits = new() { InstanceLevel = new() { RequestsPerSecond = 5 } },
        };

        ProxyFeed combined = FeedFollower.Combine(registered, byName, byName);

        Assert.Equal([.. byName.Entries, before[1]], combined.Entries);
        Assert.Equal(5, combined.RateLimits.InstanceLevel.RequestsPerSecond);

        static string Provider(string name, string issuer) => $"{{'Kind':'jwt-provider','Name':'{name}','Issuer':'{issuer}'}}";
    }

    [Fact]
    public async Task New_connections_reach_the_agent_while_its_name_does_not_resolve()
    {
        int port = await StartServerAsync(context => context.Response.WriteAsync("\"leader\""));
        var options = new ConsulClientOptions
        {
            Address = $"agent.invalid:{port}",
            CloseAfterRequest = true,
            ResolveHost = new AgentAddressCache(_ => _dns, Runtime).ResolveAsync,
        };
        using ConsulClient client = ConsulClient.TryCreate(options, out _)!;

        _dns = NoSuchHost;
        ConsulException failure = await Assert.ThrowsAsync<ConsulException>(ReadLeaderAsync);
        Assert.EndsWith("no such host", failure.Message);
        foreach (Task<IPAddress[]> response in new[] { Task.FromResult(_first), NoSuchHost, Task.FromResult<IPAddress[]>([]) })
        {
            _dns = response;
            Assert.Equal("leader", await ReadLeaderAsync());
        }

        Assert.Single(Log.Lines, line => line.Contains("using its last address"));

        async Task<string> ReadLeaderAsync() => (await client.SendAsync(StatusApi.Leader(), CancellationToken.None)).Value;
    }

    [Fact]
    public async Task A_slow_lookup_is_shared_and_its_late_result_is_kept()
    {
        int lookups = 0;
        var cache = new AgentAddressCache(LookUpAsync, Runtime);
        await ResolveAsync();
        var slow = new TaskCompletionSource<IPAddress[]>();
        _dns = slow.Task;

        Task<IPAddress[]>[] early = [ResolveAsync(), ResolveAsync()];
        Time.Advance(TimeSpan.FromSeconds(1));
        Assert.All(await Task.WhenAll(early).InTimeAsync(), addresses => Assert.Equal(_first, addresses));
        Task<IPAddress[]> late = ResolveAsync();
        slow.SetResult(_second);
        Assert.Equal(_second, await late.InTimeAsync());
        Assert.Equal(2, lookups);

        _dns = NoSuchHost;
        Assert.Equal(_second, await ResolveAsync());

        Task<IPAddress[]> ResolveAsync() => cache.ResolveAsync("agent", CancellationToken.None);

        Task<IPAddress[]> LookUpAsync(string host)
        {
            lookups++;
            return _dns;
        }
    }
}
