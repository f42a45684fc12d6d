using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

public sealed class AdminTests : MeshTest
{
    [Theory]
    [InlineData("127.0.0.1", "[::]", "127.0.0.1", 80, true)]
    [InlineData("::1", "[::]", "127.0.0.1", 80, true)]
    [InlineData("192.0.2.1", "[::]", "127.0.0.1", 80, false)]
    [InlineData("127.0.0.1", "[::]", "", 19000, false)]
    [InlineData("127.0.0.1", "[::]", "127.0.0.9", 19000, false)]
    [InlineData("127.0.0.1", "[::]", "::1", 19000, false)]
    [InlineData("127.0.0.1", "127.0.0.1", "localhost", 19000, false)]
    [InlineData("127.0.0.1", "127.0.0.1", "0.0.0.0", 19000, false)]
    [InlineData("127.0.0.1", "127.0.0.1", "::ffff:127.0.0.1", 19000, false)]
    [InlineData("127.0.0.1", "127.0.0.1", "127.0.0.2", 19000, true)]
    [InlineData("127.0.0.1", "[::]", "192.0.2.1", 19000, true)]
    public void Only_loopback_is_allowed_and_only_if_no_listener_leads_to_the_admin_port(
        string remote, string admin, string host, int port, bool allowed)
    {
        FeedProxy local = Web.Proxy with { LocalServiceAddress = host };
        ExposePath path = new() { ListenerPort = 1, Path = "/status", LocalPathPort = port };

        Assert.Equal(allowed, Allows(local with { LocalServicePort = port }));
        Assert.Equal(allowed, Allows(local with { Expose = new() { Paths = [path] } }));
        Assert.Equal(remote != "192.0.2.1", Allows(local with { Expose = new() { Paths = [path with { Path = "/ready" }] } }));

        bool Allows(FeedProxy proxy)
        {
            Web.Proxy = proxy;
            IReadOnlyList<ListenerConfig> listeners = ConfigCompiler.Compile(Web.Feed([])).Listeners;
            return AdminAccess.Check("/status", new(IPAddress.Parse(remote), 1), IPEndPoint.Parse($"{admin}:19000"), listeners, []) is null;
        }
    }

    [Theory]
    [InlineData("http:1:19000:/drain", false)]
    [InlineData("http:1:19000:/ready", true)]
    [InlineData("http:1:80:/drain", true)]
    public void A_probe_does_not_open_the_admin_port(string probe, bool allowed)
    {
        var local = new IPEndPoint(IPAddress.Loopback, 19000);
        Assert.Equal(allowed, AdminAccess.Check("/drain", local, local, [], [Probe.Parse(probe)]) is null);
    }

    [Theory]
    [InlineData("http://127.0.0.1:19000/status?a", false)]
    [InlineData("http://127.0.0.1:19000/ready", true)]
    [InlineData("http://127.0.0.1:8080/status", true)]
    public void Merged_metrics_do_not_open_the_admin_port(string url, bool allowed)
    {
        var local = new IPEndPoint(IPAddress.Loopback, 19000);
        Assert.Equal(allowed, AdminAccess.Check("/status", local, local, [], [], new Uri(url)) is null);
    }

    [Fact]
    public async Task The_status_shows_routes_instances_ejections_and_the_certificate()
    {
        const string Router = """
            {'Kind':'service-router','Name':'db','Routes':[{'Match':{'HTTP':{'PathPrefix':'/old'}},'Destination':{'Service':'gone'}}]}
            """;
        Sidecar failing = await AddServiceAsync(context =>
        {
            context.Response.StatusCode = 500;
            return Task.CompletedTask;
        });
        Sidecar critical = await AddServiceAsync();
        critical.IsHealthy = false;
        Apply(Http, Router);
        await GetManyAsync(6);

        ServiceStatus status = Web.Plane.Status()!;

        Assert.Equal((Web.Credentials.Uri, Web.Credentials.Expires), (status.Certificate.Uri, status.Certificate.Expires));
        Assert.Equal(["public", "upstream"], status.Listeners.Select(listener => listener.Kind));
        Assert.Equal(["/old gone", "/ db"], status.Routes.Select(route => $"{route.Match.PathPrefix} {route.Targets.Single()}"));
        Assert.Equal(["", "the catalog lists no instance with a sidecar"], status.Targets.Select(target => target.Problem));
        Assert.Equal(
            [$"127.0.0.1:{failing.Port} 1 30", $"127.0.0.1:{critical.Port} 0 0"],
            status.Targets[0].Instances.Select(instance => $"{instance.Address} {instance.Weight} {instance.EjectedFor.TotalSeconds}"));
        Apply(DenyWeb);
        Assert.Equal(["web => db (deny)", "default (allow)"], failing.Plane.Status()!.Intentions);
    }

    [Fact]
    public void Traffic_is_summed_for_each_pair_of_services()
    {
        const string Pair = """direction="outbound",source="web",destination="a\"},\\b" """;
        string[] samples =
        [
            """requests_total{PAIR,code="200"} 5""",
            """requests_total{PAIR,code="404"} 1""",
            """requests_total{PAIR,code="503"} 2""",
            """requests_total{PAIR,code="200",grpc_status="14"} 3""",
            """requests_total{PAIR,code="200",grpc_status="5"} 4""",
            """request_duration_seconds_bucket{PAIR,le="0.001"} 7""",
            """request_duration_seconds_bucket{PAIR,le="+Inf"} 15""",
            "tcp_open_connections{PAIR} 6",
            "failed_requests_total{PAIR} 5",
            "retries_total{PAIR} 9",
        ];

        TrafficStatus traffic = Assert.Single(
            TrafficReport.Build(string.Concat(samples.Select(line => $"consul_proxy_{line.Replace("PAIR", Pair.Trim())}\n"))));

        Assert.Equal(("a\"},\\b", 15L, 5L, 6L), (traffic.Destination, traffic.Requests, traffic.FailedRequests, traffic.OpenConnections));
        Assert.Equal(new LatencyBucket { Seconds = 0.001, Count = 7 }, Assert.Single(traffic.Latency));
    }
}
