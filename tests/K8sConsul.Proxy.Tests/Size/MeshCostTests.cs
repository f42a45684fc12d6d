using System.Collections.Immutable;
using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests.Size;

/// <summary>Counts bytes, from the agent's response to the data plane.</summary>
public sealed class MeshCostTests : MeshTest
{
    /// <summary>The gateway watches the instances of all its services, and the sidecar calls nobody.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_service_allocates_at_most_three_times_as_much_in_a_large_mesh(bool isGateway)
    {
        long[] bytes = [await CostAsync(100), await CostAsync(1000), await CostAsync(5000)];

        TestContext.Current.TestOutputHelper!.WriteLine($"bytes among 100, 1,000 and 5,000: {string.Join(", ", bytes)}");
        Assert.All(bytes, cost => Assert.InRange(cost, 1, 3 * bytes[0]));

        async Task<long> CostAsync(int size)
        {
            int port = Ports.Take();
            List<FeedUpstream> upstreams = isGateway ? [] : [.. Enumerable.Range(0, size).Select(ScriptedMesh.Shop)];
            List<FeedGatewayService> services = [.. Enumerable.Range(0, size).Select(Listed)];
            var mesh = new ScriptedMesh();
            await using var plane = new DataPlane(Runtime);
            var publisher = new GatewayHostWatcher(Runtime, plane.Apply);
            ProxyConfig first = mesh.Receive(mesh.Encode(Feed()));
            var snapshot = new ProxySnapshot(first, Web.Credentials, isGateway ? InstancesOf(first) : []);
            publisher.Update(snapshot);
            long cost = 0;

            // The first round also pays for what the runtime does once.
            for (int round = 0; round < 2; round++)
            {
                upstreams.Insert(upstreams.Count / 2, ScriptedMesh.Shop(size + round));
                services.Insert(size / 2, Listed(size + round));
                byte[] response = mesh.Encode(Feed());
                long before = GC.GetAllocatedBytesForCurrentThread();
                publisher.Update(snapshot with { Config = mesh.Receive(response) });
                cost = GC.GetAllocatedBytesForCurrentThread() - before;
            }

            Assert.True(plane.Config!.Clusters.Has(new InstanceQuery($"shop-{size + 1}", "dc1")));
            return cost;

            ProxyFeed Feed() => isGateway ? ScriptedMesh.Gateway(port, services) : ScriptedMesh.Transparent(port, upstreams);
        }
    }

    [Fact]
    public async Task A_change_of_instances_allocates_as_much_in_a_gateway_that_watches_thousands_of_services()
    {
        long[] bytes = [await CostAsync(100), await CostAsync(5000)];

        TestContext.Current.TestOutputHelper!.WriteLine($"bytes among 100 and 5,000: {string.Join(", ", bytes)}");
        Assert.InRange(bytes[1], 1, 2 * bytes[0]);

        async Task<long> CostAsync(int size)
        {
            var mesh = new ScriptedMesh();
            ProxyConfig config = mesh.Receive(mesh.Encode(ScriptedMesh.Gateway(Ports.Take(), Enumerable.Range(0, size).Select(Listed))));
            await using var plane = new DataPlane(Runtime);
            var publisher = new GatewayHostWatcher(Runtime, plane.Apply);
            var snapshot = new ProxySnapshot(config, Web.Credentials, InstancesOf(config));
            publisher.Update(snapshot);
            var query = new InstanceQuery("shop-1", "dc1");
            var instances = snapshot.Instances.SetItem(query, OneInstance(query));

            long before = GC.GetAllocatedBytesForCurrentThread();
            publisher.Update(snapshot with { Instances = instances, Changes = new(snapshot.Instances, instances, [query]) });
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public async Task A_sidecar_keeps_less_than_3_KiB_for_each_of_5000_destinations_and_bounds_its_status()
    {
        const int Size = 5000;
        ProxyFeed feed = ScriptedMesh.Transparent(Ports.Take(), Enumerable.Range(0, Size).Select(ScriptedMesh.Shop));
        byte[] response = MeshJson.Serialize(feed);
        var mesh = new ScriptedMesh();
        await using var plane = new DataPlane(Runtime);
        long before = ReachableBytes(mesh, plane);

        plane.Apply(new ProxySnapshot(mesh.Receive(response), Web.Credentials, []));

        long bytes = (ReachableBytes(mesh, plane) - before) / Size;
        TestContext.Current.TestOutputHelper!.WriteLine($"bytes for each destination: {bytes}, of which JSON: {response.Length / Size}");
        Assert.InRange(bytes, response.Length / Size, 3 * 1024);
        ServiceStatus status = plane.Status()!;
        Assert.Equal(2 * 1024, status.Routes.Count);
        Assert.Equal("3976 more targets are not listed until their first call", Assert.Single(status.Warnings));
    }

    [Fact]
    [CiTier]
    public void The_heap_stops_growing_while_callers_come_and_go()
    {
        long afterHalf = HeapAfter(0);

        TestContext.Current.TestOutputHelper!.WriteLine($"bytes after half of the callers: {afterHalf}");
        Assert.InRange(HeapAfter(50_000) - afterHalf, long.MinValue, 512 * 1024);

        long HeapAfter(int first)
        {
            for (int number = first; number < first + 50_000; number++)
            {
                TrafficMetrics caller = Runtime.Metrics.Inbound($"job-{number}", "db");
                caller.CountRequest(403, grpcStatus: null, TimeSpan.Zero);
                caller.CountDenial("default");
                Runtime.Failures.Count(caller, "cause");
                Time.Advance(TimeSpan.FromSeconds(10));
            }

            return ReachableBytes(Runtime);
        }
    }

    private static long ReachableBytes(params object[] roots) => ObjectGraph.Empty.With(roots).AddedBytes;

    private static FeedGatewayService Listed(int number) => new() { Name = $"shop-{number}" };

    private static ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> InstancesOf(ProxyConfig config) =>
        config.Clusters.Queries.ToImmutableDictionary(query => query, OneInstance);

    private static IReadOnlyList<CatalogInstance> OneInstance(InstanceQuery query) =>
        [new CatalogInstance(new InstanceAddress(new IPEndPoint(IPAddress.Loopback, 1), query.Name, query.Datacenter))];
}
