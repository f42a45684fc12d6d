using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Subscriptions;
using static System.FormattableString;

namespace K8sConsul.Benchmarks.Scenarios.Cost;

/// <summary>
/// Writes in a mesh that denies by default. Each service has a transparent proxy, three callers and a resolver with a failover. An agent
/// holds the configuration of all proxies, and the instances of all services. One more service has ten sidecars for each of the others.
/// </summary>
internal sealed class MeshWritesScenario(BenchmarkOptions options, int proxies) : Scenario
{
    private const int Repetitions = 21;
    private const int Callers = 3;
    private const string LargeService = "large";

    public override string Name => Invariant($"writes with {proxies} proxies");

    public override IReadOnlyList<Row> Rows => [UnrelatedEntry, RelatedEntry, Sidecar];

    private Row UnrelatedEntry => CpuMeter.RowOf(Invariant($"unrelated-entry-{proxies}-proxies"));

    private Row RelatedEntry => CpuMeter.RowOf(Invariant($"upstream-entry-{proxies}-proxies"));

    private Row Sidecar => CpuMeter.RowOf(Invariant($"sidecar-registration-{proxies}-proxies"));

    private int Services => options.IsQuick ? proxies / 10 : proxies;

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        if (!contestant.IsK8sConsul)
        {
            return;
        }

        using Cluster cluster = Cluster.Start(contestant, directory, servers: 1, configuration: "default_intention_policy = \"deny\"");
        AgentProcess server = cluster.Servers[0];
        Fleet.ForEach(Services, service => AddServiceAsync(server, service));
        Fleet.ForEach(10 * Services, sidecar => RegisterSidecarAsync(server, LargeService, sidecar));

        string[] names = [.. Enumerable.Range(0, Services).Select(Fleet.Name)];
        using var agent = new ViewHolder(server, names.SelectMany(static name => (IEnumerable<(Topic, string)>)
        [
            (MeshTopics.ProxyInputs, new ProxyQuery(name) { Mode = "transparent" }.ToParameters().Encode()),
            (Topics.ConnectHealth, name),
        ]));
        double unrelated = CostOf(i => SetResolverAsync(server, Invariant($"elsewhere-{i}"), timeout: 1));
        double related = CostOf(i => SetResolverAsync(server, names[0], timeout: i + 2));
        double sidecar = CostOf(i => RegisterSidecarAsync(server, LargeService, (10 * Services) + i));
        agent.RequireOpen();
        sink.Add(UnrelatedEntry, unrelated);
        sink.Add(RelatedEntry, related);
        sink.Add(Sidecar, sidecar);

        double CostOf(Func<int, Task> write) => CpuMeter.Measure(server, Repetitions, i => write(i).GetAwaiter().GetResult());
    }

    private static Task SetResolverAsync(AgentProcess server, string service, int timeout) =>
        Fleet.PutAsync(server, "/v1/config", Invariant($$"""
        {"Kind": "service-resolver", "Name": "{{service}}", "ConnectTimeout": "{{timeout}}s",
          "Failover": {"*": {"Service": "{{service}}-standby"} } }
        """));

    private static Task RegisterSidecarAsync(AgentProcess server, string service, int number) =>
        Fleet.PutAsync(server, "/v1/catalog/register", Invariant($$"""
        {"Node": "node-{{number / 10}}", "Address": "10.0.0.1", "Service": {"Kind": "connect-proxy", "ID": "{{service}}-proxy-{{number}}",
          "Service": "{{service}}-proxy", "Port": 1, "Proxy": {"DestinationServiceName": "{{service}}"} } }
        """));

    private async Task AddServiceAsync(AgentProcess server, int service)
    {
        string name = Fleet.Name(service);
        IEnumerable<string> sources = Enumerable.Range(service + 1, Callers)
            .Select(caller => $$"""{"Name": "{{Fleet.Name(caller % Services)}}", "Action": "allow"}""");
        string intentions = $$"""{"Kind": "service-intentions", "Name": "{{name}}", "Sources": [{{string.Join(',', sources)}}]}""";
        await Fleet.PutAsync(server, "/v1/config", intentions);
        await SetResolverAsync(server, name, timeout: 1);
        await RegisterSidecarAsync(server, name, service);
    }
}
