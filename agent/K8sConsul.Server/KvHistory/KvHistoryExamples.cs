using K8sConsul.Api;

namespace K8sConsul.Server.KvHistory;

internal static class KvHistoryExamples
{
    private const string Rule = """{"Description": "a", "Versions": 1, "MaxAge": "1h", "MaxBytes": 4096}""";

    public static RequestExample[] SetRule =>
    [
        new("[new]/", Rule) { Reads = ["/v1/kv-retention/[argument]"], Deletes = ["DELETE /v1/kv-retention/[argument]"] },
        new("app/", Rule) { Reads = ["/v1/kv-retention/[argument]"] },
    ];

    public static RequestExample[] DeleteRule => [new("app/")];

    public static RequestExample[] Purge => [new("app/0"), new("app/?recurse")];

    public static RequestExample[] PutWithTtl =>
    [
        new("app/[new]?ttl=1h", "[item]")
        {
            Reads = ["/v1/kv/[argument]", "/v1/kv-ttl/[argument]", "/v1/kv-history/[argument]"],
            Deletes = ["DELETE /v1/kv/[argument]"],
        },
    ];
}
