using K8sConsul.Api;
using K8sConsul.State.Records;

namespace K8sConsul.Server.PreparedQueries;

internal static class PreparedQueryExamples
{
    private const string Plain = """{"Name": "[new]-[item]", "Service": {"Service": "db"}, "DNS": {"TTL": "1s"}}""";

    private const string Template = """
        {"Name": "[new]-[item]", "Template": {"Type": "name_prefix_match", "Regexp": "(.*)"}, "Service": {"Service": "${match(1)}"}}
        """;

    public static RequestExample[] Create =>
    [
        Query(string.Empty, Plain, "[response.ID]") with { Name = "prepared" },
        Query(string.Empty, Template, "[response.ID]"),
    ];

    public static RequestExample[] Update => [Query("[prepared.response.ID]", Plain, "[argument]")];

    public static RequestExample[] Delete => [new("[prepared.response.ID]")];

    private static RequestExample Query(string target, string body, string id) => new(target, body)
    {
        BodyType = typeof(PreparedQueryRecord),
        Reads = [$"/v1/query/{id}"],
        Deletes = [$"DELETE /v1/query/{id}"],
    };
}
