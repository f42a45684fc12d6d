using System.Globalization;
using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>Service instances, numbered from 1, each on a node of its own and with one check.</summary>
internal static class Fleet
{
    public static void Register(AgentProcess server, string service, int instances) =>
        ForEach(instances, i => SetAsync(server, service, i + 1));

    /// <summary>Registers one instance after the other, on the calling thread.</summary>
    public static void RegisterInOrder(AgentProcess server, string service, int instances)
    {
        for (int i = 1; i <= instances; i++)
        {
            server.Put("/v1/catalog/register", InstanceBody.Registration(service, i, "passing"));
        }
    }

    public static Task SetAsync(AgentProcess server, string service, int i, string status = "passing") =>
        PutAsync(server, "/v1/catalog/register", InstanceBody.Registration(service, i, status));

    public static Task RemoveAsync(AgentProcess server, string service, int i) =>
        PutAsync(server, "/v1/catalog/deregister", string.Create(CultureInfo.InvariantCulture, $$"""{"Node": "{{service}}-node-{{i}}"}"""));

    /// <summary>Runs a write for each number from 0, several at a time, so that they share flushes.</summary>
    public static void ForEach(int count, Func<int, Task> write) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 32 }, (i, _) => new(write(i))).GetAwaiter().GetResult();

    public static string Name(int service) => string.Create(CultureInfo.InvariantCulture, $"app{service}");

    public static async Task PutAsync(AgentProcess server, string path, string json)
    {
        using var body = new StringContent(json);
        using HttpResponseMessage response = await server.Http.PutAsync(path, body, CancellationToken.None);
        if (!response.IsSuccessStatusCode)
        {
            throw new BenchmarkException($"PUT {path} failed: {await response.Content.ReadAsStringAsync(CancellationToken.None)}");
        }
    }
}
