using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Compilation;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Tests.Support;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Size;

/// <summary>A socket thread neither does long compilations nor waits for them.</summary>
public sealed class SocketThreadTests : MeshTest
{
    [Fact]
    public void A_first_call_does_not_wait_for_an_update_that_compiles()
    {
        var first = new ProxySnapshot(ConfigCompiler.Compile(Web.Feed([])), Web.Credentials, []);
        var set = new ClusterSet(new ServiceContext(Runtime, first, JobBoard.Unread()));
        set.Update(first);
        List<bool> completed = [];

        set.Update(WithGroup(first, compiling: () =>
        {
            var call = new Thread(() => set.Add(first.Config.Clusters.Single(), set.Current));
            call.Start();
            completed.Add(call.Join(Eventually.Timeout));
        }));

        Assert.Equal([true], completed);
        set.Retire();
    }

    [Theory]
    [InlineData("'PathRegex':'/a.*'")]
    [InlineData("'Header':[{'Name':'x','Regex':'a.*'}]")]
    [InlineData("'QueryParam':[{'Name':'x','Regex':'a.*'}]")]
    public void A_first_call_compiles_no_regular_expression(string match)
    {
        string router = "{'Kind':'service-router','Name':'db','Routes':[{'Match':{'HTTP':{" + match + "}}}]}";
        FeedUpstream db = ScriptedMesh.Upstream("db", Http, router) with { VirtualIps = ["240.0.0.1"], Frontends = ["10.96.0.1:80"] };
        ProxyConfig config = ConfigCompiler.Compile(ScriptedMesh.Transparent(15001, [db]));
        DestinationTable table = config.Listeners.OfType<TransparentListenerConfig>().First().Destinations;
        IPEndPoint[] dialed = [IPEndPoint.Parse("240.0.0.1:80"), IPEndPoint.Parse("10.96.0.1:80")];

        long before = GC.GetAllocatedBytesForCurrentThread();
        Destination?[] found = Array.ConvertAll(dialed, table.Find);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2048);
        Assert.All(found, static destination => Assert.NotNull(destination));
    }

    [Fact]
    public async Task The_status_is_compiled_on_a_thread_of_its_own()
    {
        List<(int Id, bool IsPooled)> threads = [];
        var snapshot = new ProxySnapshot(ConfigCompiler.Compile(Web.Feed([])), Web.Credentials, []);
        Web.Plane.Apply(WithGroup(snapshot, compiling: () =>
            threads.Add((Environment.CurrentManagedThreadId, Thread.CurrentThread.IsThreadPoolThread))));
        threads.Clear();
        int caller = Environment.CurrentManagedThreadId;

        Assert.NotNull(await Web.Plane.StatusAsync(TestContext.Current.CancellationToken).InTimeAsync());

        Assert.NotEmpty(threads);
        Assert.DoesNotContain(threads, thread => thread.Id == caller || thread.IsPooled);
    }

    private static ProxySnapshot WithGroup(ProxySnapshot snapshot, Action compiling)
    {
        ClusterConfig db = snapshot.Config.Clusters.Single();
        var group = new ObservedGroup(db with { Query = new InstanceQuery("shop", "dc1") }, compiling);
        var clusters = new ClusterTable([db], RouteIndex.Empty.With([], [group]), eagerQueriesMax: 1);
        return snapshot with { Config = snapshot.Config with { Clusters = clusters } };
    }

    private sealed class ObservedGroup : RouteGroup
    {
        private readonly ClusterConfig _cluster;
        private readonly Action _compiling;

        public ObservedGroup(ClusterConfig cluster, Action compiling)
        {
            _cluster = cluster;
            _compiling = compiling;
            Queries = [cluster.Query];
        }

        public override IReadOnlyCollection<ClusterConfig> Clusters
        {
            get
            {
                _compiling();
                return [_cluster];
            }
        }
    }
}
