using K8sConsul.Benchmarks.Scenarios.Balancing;
using K8sConsul.Benchmarks.Scenarios.Breadth;
using K8sConsul.Benchmarks.Scenarios.Breadth.Samples;
using K8sConsul.Benchmarks.Scenarios.Cost;
using K8sConsul.Benchmarks.Scenarios.Counts;
using K8sConsul.Benchmarks.Scenarios.Gateways;
using K8sConsul.Benchmarks.Scenarios.KeyWatchers;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>All there is to measure, in the order of the table.</summary>
internal static class ScenarioTable
{
    public static IReadOnlyList<Scenario> Create(BenchmarkOptions options, string ours) =>
    [
        new OneServerScenario(options),
        new ClientDnsScenario(options, useCache: false),
        new ClientDnsScenario(options, useCache: true),
        new DnsPreferenceScenario(options),
        new ClientWatchScenario(options),
        new ClientReadScenario(options),
        new LargeCatalogScenario(options),
        new OpenTabScenario(options),
        new MeshWritesScenario(options, proxies: 100),
        new MeshWritesScenario(options, proxies: 300),
        new MeshWritesScenario(options, proxies: 1000),
        new ManyViewsScenario(),
        new RolloutScenario(options, subscribers: 100),
        new RolloutScenario(options, subscribers: 1000),
        new SecurityScenario(options),
        new ThreeServersScenario(options),
        new EtcdScenario(options),
        new KeyWatchScenario(options, keys: 1, asksForChanges: true),
        new KeyWatchScenario(options, keys: 10_000, asksForChanges: true),
        new KeyWatchScenario(options, keys: 100_000, asksForChanges: true),
        new KeyWatchScenario(options, keys: 10_000, asksForChanges: false),
        new KeyWatchScenario(options, keys: 100_000, asksForChanges: false),
        new WriteCostScenario(options),
        new FailoverScenario(options),
        new StartScenario(),
        new IdleScenario(options),
        new IdleServerScenario(options),
        new FootprintScenario(options),
        new KeysScenario(options),
        new CommandsScenario(options),
        new TemplateScenario(options, ours),
        new MeshScenario(options, layer: 4),
        new MeshScenario(options, layer: 7),
        new MeshScenario(options, layer: 7, connections: 1),
        new DistanceScenario(options, layer: 4),
        new DistanceScenario(options, layer: 7),
        new GatewayScenario(options, "traefik", routes: 10),
        new GatewayScenario(options, "traefik", routes: 1000),
        new GatewayScenario(options, "haproxy", routes: 10),
        new GatewayScenario(options, "haproxy", routes: 1000),
        new GatewayCostScenario(options),
        .. BalancingScenario.All(options),
        .. SampleGroup.All.Select(group => new BreadthScenario(options, group)),
        new GrowthScenario(options),
        new InstructionsScenario(options),
        new AllocationsScenario(options),
    ];
}
