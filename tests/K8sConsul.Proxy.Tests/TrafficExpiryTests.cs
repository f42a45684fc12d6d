using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

public sealed class TrafficExpiryTests : MeshTest
{
    private const string Requests =
        "consul_proxy_requests_total{direction='inbound',source='job',destination='db',code='200',grpc_status=''}";

    [Fact]
    public async Task All_series_of_an_idle_caller_are_removed_and_start_from_zero_when_it_returns()
    {
        TrafficMetrics job = Runtime.Metrics.Inbound("job", "db");
        job.CountRequest(200, grpcStatus: null, TimeSpan.Zero);
        job.CountRequest(200, grpcStatus: null, TimeSpan.Zero);
        job.CountDenial("default");
        job.CountError("cause");
        job.TrackConnection().Dispose();
        job.SentBytes.Inc();

        Assert.Contains($"{Requests} 2\n", await ScrapeAfterAsync(TrafficRegistry.IdleMax), StringComparison.Ordinal);
        Assert.DoesNotContain("'job'", await ScrapeAfterAsync(TrafficRegistry.IdleMax), StringComparison.Ordinal);

        job.CountRequest(200, grpcStatus: null, TimeSpan.Zero);
        Assert.Contains($"{Requests} 1\n", await MetricsAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_hourly_caller_keeps_its_counts()
    {
        for (int hour = 1; hour <= 5; hour++)
        {
            Runtime.Metrics.Inbound("job", "db").CountRequest(200, grpcStatus: null, TimeSpan.Zero);
            await ScrapeAfterAsync(TimeSpan.FromMinutes(1));
            Assert.Contains($"{Requests} {hour}\n", await ScrapeAfterAsync(TimeSpan.FromMinutes(59)), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_open_connection_keeps_its_series()
    {
        using IDisposable open = Runtime.Metrics.Inbound("job", "db").TrackConnection();

        await ScrapeAfterAsync(TrafficRegistry.IdleMax);

        Assert.Contains("'job'", await ScrapeAfterAsync(TrafficRegistry.IdleMax), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_upstream_keeps_its_series_until_it_leaves_the_configuration()
    {
        Apply();
        Runtime.Metrics.Outbound("web", "db").Retries.Inc();
        await ScrapeAfterAsync(TrafficRegistry.IdleMax);
        Assert.Contains("destination='db'", await ScrapeAfterAsync(TrafficRegistry.IdleMax), StringComparison.Ordinal);

        Web.Plane.Apply(new ProxySnapshot(ConfigCompiler.Compile(Web.Feed([]) with { Upstreams = [] }), Web.Credentials, []));

        await ScrapeAfterAsync(TimeSpan.FromMinutes(1));
        Assert.DoesNotContain("destination='db'", await ScrapeAfterAsync(TrafficRegistry.IdleMax), StringComparison.Ordinal);
    }

    private Task<string> ScrapeAfterAsync(TimeSpan pause)
    {
        Time.Advance(pause);
        return MetricsAsync();
    }
}
