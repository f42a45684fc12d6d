using System.Net;
using System.Text;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Tests.Membership;
using K8sConsul.Agent.Tls;
using K8sConsul.Api;
using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;
using K8sConsul.Raft;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Cluster;

/// <summary>A client agent deducts the time that a query has waited, and leaves the default and the maximum to the servers.</summary>
public sealed class ForwardedWaitTests
{
    [Theory]
    [InlineData("index=5", 0, "")]
    [InlineData("index=5", 500, "")]
    [InlineData("index=5", 5000, "1s")]
    [InlineData("index=5&wait=30m", 0, "30m")]
    [InlineData("index=5&wait=30m", 5000, "29m55s")]
    public async Task A_client_does_not_apply_its_own_limits(string query, int delayMilliseconds, string expected)
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");
        server.OnEcho = static request => ApiResponse.Text(200, request.Query["wait"]);
        var clusterId = new ClusterId(1);
        Member member = Members.Server("s1", "127.0.0.1", port: IPEndPoint.Parse(server.Address).Port);
        MemberList members = Members.List([member with { Tags = member.Tags.SetItem(ConsulTags.ClusterTag, clusterId.ToString()) }]);
        var time = new SettableClock();

        // The delay passes while the client looks for a server.
        MemberList FindMembers()
        {
            time.Elapsed = TimeSpan.FromMilliseconds(delayMilliseconds);
            return members;
        }

        var cluster = new ClientCluster(new ClusterMemory(clusterId, []), "dc1", FindMembers, foreign: null);
        RuntimeConfig config = new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { DevMode = true }).Config!;
        MetricsRegistry metrics = MetricsRegistry.Unread();
        var loggers = new GossipLoggers(NullLogger.Instance, NullLogger.Instance);
        await using var lan = new GossipPool(TestPool.Options("client"), TimeProvider.System, loggers, new GossipMetrics(metrics));
        ApiRequest sent = TestServer.Request("GET", "/v1/leader", query);
        var tls = new AgentTls(config.Tls);
        var client = new RpcClusterApi(sent.Source, () => config, tls, lan, cluster, new RouteSettings(), server.Memory, metrics, time)
        {
            Job = new JobBoard(time).Job(JobKinds.Rpc),
            Loops = LoopOwner.Standalone(NullLogger.Instance, time),
        };
        try
        {
            using ApiResponse response = await client.InvokeAsync(sent, TestContext.Current.CancellationToken).InTimeAsync();

            Assert.Equal((200, expected), (response.Status, Encoding.UTF8.GetString(response.Body.Span)));
        }
        finally
        {
            await client.StopAsync();
        }
    }

    /// <summary>Its timers never fire.</summary>
    private sealed class SettableClock : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            StoppedClock.Instance.CreateTimer(callback, state, dueTime, period);
    }
}
