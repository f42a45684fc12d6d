using static K8sConsul.Benchmarks.Scenarios.Breadth.Samples.Call;
using static K8sConsul.Benchmarks.Scenarios.Breadth.Samples.TypicalData;

namespace K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

/// <summary>Operations on large values, and on records with long lists.</summary>
internal static class LargeSamples
{
    /// <summary>Consul 1.8.7 accepts no more in one transaction.</summary>
    private const int MaxOperations = 64;

    public static IEnumerable<SampleGroup> Groups =>
    [
        ManySources,
        LargeNode("large-node-check", instancesPerService: 10),
        LargeNode("large-node-services", instancesPerService: 1),
        LargeValues,
        ManyInstances,
    ];

    private static HttpCall Save => Get("/v1/snapshot", string.Empty).Keep("snapshot", member: null);

    private static HttpCall Restore => Put("/v1/snapshot", "<snapshot>");

    private static SampleGroup ManySources => new(
        "100 sources",
        Enumerable.Range(1, 100).Select(static i => Post("/v1/connect/intentions", Intention($"caller-{i}", "db"))),
        [
            new("sources-authorize", Authorize("caller-50", "db")) { Repetitions = 200 },
            new("sources-check", Get("/v1/connect/intentions/check?source=caller-50&destination=db", "true")),
            new("sources-create", Post("/v1/connect/intentions", Intention("new-<n>", "db"))),
        ]);

    private static SampleGroup LargeValues => new(
        "22 MB of random values",
        [
            Put("/v1/kv/large", string.Concat(Enumerable.Repeat(Value, 5000))),
            .. Enumerable.Range(1, 73).Select(static i => Put($"/v1/kv/random/{i}", "<random>")),
            Save,
        ],
        [
            new("large-value-raw", Get("/v1/kv/large?raw", Value)) { Repetitions = 100 },
            new("large-value-txn", Put("/v1/txn", """[{"KV": {"Verb": "set", "Key": "random/1", "Value": "<random-base64>"}}]""")),
            new("snapshot-save-values", Save) { Repetitions = 2 },
            new("snapshot-restore-values", Restore) { Repetitions = 2 },
        ]);

    private static SampleGroup ManyInstances => new(
        "2,000 instances",
        Transactions(Enumerable.Range(1, 2000).SelectMany(SetInstance)).Append(Save),
        [
            new("snapshot-save-instances", Save) { Repetitions = 3 },
            new("snapshot-restore-instances", Restore) { Repetitions = 3 },
        ]);

    private static SampleGroup LargeNode(string row, int instancesPerService) => new(
        $"a node with 5,000 instances, {instancesPerService} of each service",
        Transactions(Enumerable.Range(1, 5000).Select(i => SetService("large", i, instancesPerService)).Prepend(SetNode("large"))),
        [
            new(row, Put("/v1/catalog/register", """
                {"Node": "large", "Address": "10.3.0.1", "Check": {"CheckID": "disk", "Name": "disk", "Status": "<flapping>"}}
                """))
            {
                Repetitions = 10,
            },
        ]);

    private static IEnumerable<HttpCall> Transactions(IEnumerable<string> operations) =>
        operations.Chunk(MaxOperations).Select(static chunk => Put("/v1/txn", $"[{string.Join(',', chunk)}]"));

    private static string[] SetInstance(int i) => [SetNode($"node-{i}"), SetService($"node-{i}", i), SetCheck($"node-{i}", i)];

    private static string SetNode(string node) => $$"""{"Node": {"Verb": "set", "Node": {"Node": "{{node}}", "Address": "10.3.0.1"} } }""";

    private static string SetService(string node, int i, int instancesPerService = 10) => $$"""
        {"Service": {"Verb": "set", "Node": "{{node}}",
          "Service": {"ID": "app-{{i}}", "Service": "app{{i / instancesPerService}}", "Port": {{i}} } } }
        """;

    private static string SetCheck(string node, int i) => $$"""
        {"Check": {"Verb": "set",
          "Check": {"Node": "{{node}}", "CheckID": "alive", "Name": "alive", "Status": "passing", "ServiceID": "app-{{i}}"} } }
        """;
}
