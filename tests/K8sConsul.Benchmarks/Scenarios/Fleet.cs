using System.Globalization;
using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>Service instances, numbered from 1, each on a node of its own and with one check.</summary>
internal static class Fleet
{
    public static void Register(AgentProcess server, string service, int instances) =>
        Parallel
            .ForAsync(1, instances + 1, new ParallelOptions { MaxDegreeOfParallelism = 32 }, (i, _) => new(SetAsync(server, service, i)))
            .GetAwaiter().GetResult();

    public static Task SetAsync(AgentProcess server, string service, int i, string status = "passing") =>
        PutAsync(server, "/v1/catalog/register", string.Create(CultureInfo.InvariantCulture, $$$"""
            {
              "Node": "{{{service}}}-node-{{{i}}}", "Address": "10.1.{{{i / 256}}}.{{{i % 256}}}",
              "Service": {"ID": "{{{service}}}-{{{i}}}", "Service": "{{{service}}}", "Tags": ["v1", "primary"], "Port": {{{8000 + i}}},
                "Meta": {"zone": "a"}},
              "Check": {"CheckID": "service:{{{service}}}-{{{i}}}", "Name": "alive", "Status": "{{{status}}}",
                "ServiceID": "{{{service}}}-{{{i}}}", "Output": "200 OK"}
            }
            """));

    public static Task RemoveAsync(AgentProcess server, string service, int i) =>
        PutAsync(server, "/v1/catalog/deregister", string.Create(CultureInfo.InvariantCulture, $$"""{"Node": "{{service}}-node-{{i}}"}"""));

    public static string Name(int service) => string.Create(CultureInfo.InvariantCulture, $"app{service}");

    private static async Task PutAsync(AgentProcess server, string path, string json)
    {
        using var body = new StringContent(json);
        using HttpResponseMessage response = await server.Http.PutAsync(path, body, CancellationToken.None);
        response.EnsureSuccessStatusCode();
    }
}
