using System.Text.Json.Nodes;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using K8sConsul.AspNetCore;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;
using Yarp.ReverseProxy.Configuration;
using HealthStatus = Microsoft.Extensions.Diagnostics.HealthChecks.HealthStatus;

namespace K8sConsul.Clients.Tests;

/// <summary>Applications that register themselves, and others that call them by name.</summary>
[CiTier]
public class DiscoveryTests : AgentScenario
{
    [Fact]
    public async Task Calls_follow_the_health_of_instances_and_outlive_the_agent()
    {
        HealthStatus health = HealthStatus.Healthy;
        await using WebApplication a = await StartApiAsync("a");
        await using WebApplication b = await StartApiAsync(
            "b",
            builder => builder.Services.AddHealthChecks().AddCheck("db", () => new HealthCheckResult(health, "password=secret")),
            reportsOften: true);
        await using WebApplication caller = Caller();
        HttpClient http = caller.Services.GetRequiredService<IHttpClientFactory>().CreateClient();
        await UntilCallsReachAsync(http, "http://api/", "ab");

        health = HealthStatus.Unhealthy;
        string checks = "";
        await UntilAsync(
            "the check fails", async () => (checks = await Agent.Http.GetStringAsync("/v1/agent/checks")).Contains("db: Unhealthy"));
        Assert.DoesNotContain("secret", checks);
        await UntilCallsReachAsync(http, "http://api/", "a");

        await Agent.KillAsync();
        Assert.Equal("a", await http.GetStringAsync("http://api/"));
        var unknown = await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync("http://other/"));
        Assert.Contains("Cannot look up the service other in Consul", unknown.Message);

        // An instance registers again with its next report, which only b makes during the test.
        health = HealthStatus.Degraded;
        await ReplaceAgentAsync();
        await UntilCallsReachAsync(http, "http://api/", "b");
    }

    [Fact]
    public async Task An_instance_leaves_the_catalog_while_it_still_listens()
    {
        var time = new ManualTime();
        await using WebApplication api =
            await StartApiAsync("a", builder => builder.Services.AddSingleton<TimeProvider>(time), TimeSpan.FromMinutes(1));
        await UntilAsync("the instance is registered", async () => (await InstancesAsync()).Count == 1);
        Assert.Equal(new Uri(api.Urls.Single()).Port, (int)(await InstancesAsync())[0]!["ServicePort"]!);

        Task stopping = api.StopAsync();
        await UntilAsync("the instance is deregistered", async () => (await InstancesAsync()).Count == 0);
        await Eventually.TrueAsync(() => time.NextDue == TimeSpan.FromMinutes(1), "the shutdown delay has begun");
        using var http = new HttpClient();
        Assert.Equal("a", await http.GetStringAsync(api.Urls.Single()));
        time.Advance(TimeSpan.FromMinutes(1));
        await stopping.InTimeAsync();
    }

    [Fact]
    public async Task A_health_check_that_hangs_is_critical()
    {
        var released = new TaskCompletionSource<HealthCheckResult>();
        await using WebApplication api = await StartApiAsync(
            "a", builder => builder.Services.AddHealthChecks().AddAsyncCheck("db", () => released.Task), reportsOften: true);
        await UntilAsync(
            "the check is critical", async () => (await Agent.Http.GetStringAsync("/v1/agent/checks")).Contains("did not finish"));
        released.SetResult(HealthCheckResult.Healthy());
        await UntilAsync("the check passes", async () => (await Agent.Http.GetStringAsync("/v1/agent/checks")).Contains("passing"));
    }

    [Fact]
    public async Task Consul_comes_after_configured_endpoints_and_before_DNS()
    {
        await using WebApplication local = await StartApiAsync("a");
        await UntilAsync("the instance is registered", async () => (await InstancesAsync()).Count == 1);
        WebApplicationBuilder builder = NewBuilder();
        builder.Configuration.AddInMemoryCollection([new("Services:other:http:0", local.Urls.Single())]);
        builder.Services.AddServiceDiscovery().AddConsulServiceDiscovery().ConfigureHttpClientDefaults(http => http.AddServiceDiscovery());
        await using WebApplication caller = builder.Build();
        ServiceEndpointSource api =
            await caller.Services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync("http://api", default);
        Assert.Equal(local.Urls.Single() + "/", Assert.Single(api.Endpoints).ToString());

        await Agent.KillAsync();
        HttpClient http = caller.Services.GetRequiredService<IHttpClientFactory>().CreateClient();
        Assert.Equal("a", await http.GetStringAsync("http://other/"));
        Assert.Equal("a", await http.GetStringAsync(local.Urls.Single()));
    }

    [Fact]
    public async Task Every_registered_name_can_be_called_but_none_diverts_a_host()
    {
        await using WebApplication api = await StartApiAsync("a");
        var address = new Uri(api.Urls.Single());
        foreach (string name in new[] { "Shop.Api", "order service" })
        {
            var service = new { Service = name, address.Port };
            await PutAsync("catalog/register", new { Node = "host", Address = address.Host, Service = service });
        }

        WebApplicationBuilder builder = NewBuilder();
        builder.Services.AddServiceDiscovery().AddConsulServiceDiscovery(options => options.Aliases["orders"] = "order service");
        await using WebApplication caller = builder.Build();
        var resolver = caller.Services.GetRequiredService<ServiceEndpointResolver>();
        foreach (string url in new[] { "http://Shop.Api.service.consul", "http://shop.api.service.dc1.consul", "http://orders" })
        {
            Assert.Equal(address.ToString(), Assert.Single((await resolver.GetEndpointsAsync(url, default)).Endpoints).ToString());
        }

        Assert.Contains("shop.api", Assert.Single((await resolver.GetEndpointsAsync("http://shop.api", default)).Endpoints).ToString());

        await using WebApplication withoutDns = Caller();
        ServiceEndpointSource found =
            await withoutDns.Services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync("http://Shop.Api", default);
        Assert.Equal(address.ToString(), Assert.Single(found.Endpoints).ToString());
    }

    [Fact]
    public async Task A_gRPC_client_finds_its_service()
    {
        WebApplicationBuilder builder = NewBuilder();
        builder.WebHost.ConfigureKestrel(
            kestrel => kestrel.ConfigureEndpointDefaults(listener => listener.Protocols = HttpProtocols.Http2));
        var health = new HealthServiceImpl();
        health.SetStatus("", HealthCheckResponse.Types.ServingStatus.Serving);
        builder.Services.AddRouting().AddSingleton(health).AddGrpc();
        builder.Services.AddConsulRegistration("api", options => options.HealthInterval = TimeSpan.FromHours(1));
        await using WebApplication api = builder.Build();
        api.MapGrpcService<HealthServiceImpl>();
        await api.StartAsync();
        await UntilAsync("the instance is registered", async () => (await InstancesAsync()).Count == 1);

        WebApplicationBuilder caller = NewBuilder();
        caller.Services.AddConsulServiceDiscovery()
            .AddGrpcClient<Health.HealthClient>(options => options.Address = new Uri("http://api"))
            .AddServiceDiscovery();
        await using WebApplication client = caller.Build();
        HealthCheckResponse response = await client.Services.GetRequiredService<Health.HealthClient>().CheckAsync(new HealthCheckRequest());
        Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, response.Status);
    }

    [Fact]
    public async Task YARP_follows_the_instances()
    {
        await using WebApplication a = await StartApiAsync("a");
        await UntilAsync("the instance is registered", async () => (await InstancesAsync()).Count == 1);
        WebApplicationBuilder builder = NewBuilder();
        var route = new RouteConfig { RouteId = "all", ClusterId = "api", Match = new RouteMatch { Path = "/" } };
        var cluster = new ClusterConfig
        {
            ClusterId = "api",
            LoadBalancingPolicy = "RoundRobin",
            Destinations = new Dictionary<string, DestinationConfig> { ["api"] = new() { Address = "http://api" } },
        };
        builder.Services.AddConsulServiceDiscovery()
            .AddReverseProxy().LoadFromMemory([route], [cluster]).AddServiceDiscoveryDestinationResolver();
        await using WebApplication proxy = builder.Build();
        proxy.MapReverseProxy();
        await proxy.StartAsync();
        using var http = new HttpClient();
        Assert.Equal("a", await http.GetStringAsync(proxy.Urls.Single()));

        await using WebApplication b = await StartApiAsync("b");
        await UntilCallsReachAsync(http, proxy.Urls.Single(), "ab");
    }

    /// <param name="reportsOften">
    /// The interval is also the time that the health checks may take, so on a busy machine such an instance can be critical at any moment.
    /// </param>
    private async Task<WebApplication> StartApiAsync(
        string name, Action<WebApplicationBuilder>? configure = null, TimeSpan shutdownDelay = default, bool reportsOften = false)
    {
        WebApplicationBuilder builder = NewBuilder();
        configure?.Invoke(builder);
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Eventually.Timeout);
        builder.Services.AddConsulRegistration("api", (ConsulRegistrationOptions options) =>
        {
            options.HealthInterval = reportsOften ? TimeSpan.FromSeconds(1) : TimeSpan.FromHours(1);
            options.ShutdownDelay = shutdownDelay;
        });
        WebApplication application = builder.Build();
        application.MapGet("/", () => name);
        await application.StartAsync();
        return application;
    }

    /// <summary>Without the default providers, a name without instances fails, and is not left to DNS.</summary>
    private WebApplication Caller()
    {
        WebApplicationBuilder builder = NewBuilder();
        builder.Services.AddConsulServiceDiscovery().ConfigureHttpClientDefaults(http => http.AddServiceDiscovery());
        return builder.Build();
    }

    private async Task<JsonArray> InstancesAsync() => JsonNode.Parse(await Agent.Http.GetStringAsync("/v1/catalog/service/api"))!.AsArray();

    /// <param name="expected">The names of the instances that answer four calls in a row.</param>
    private Task UntilCallsReachAsync(HttpClient http, string url, string expected) => UntilAsync($"calls reach {expected}", async () =>
    {
        SortedSet<string> reached = [];
        try
        {
            for (int i = 0; i < 4; i++)
            {
                reached.Add(await http.GetStringAsync(url));
            }
        }
        catch (InvalidOperationException failure) when (failure.Message.Contains("no endpoints"))
        {
            return false;
        }

        return string.Concat(reached) == expected;
    });
}

[FullTier(Part.Packages)]
public sealed class DiscoveryWithRealConsulTests : DiscoveryTests
{
    protected override string Program => Testbed.Program("consul-real");
}
