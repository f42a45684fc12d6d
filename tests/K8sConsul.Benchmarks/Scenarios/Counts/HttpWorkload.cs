using System.Globalization;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;
using K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

namespace K8sConsul.Benchmarks.Scenarios.Counts;

/// <summary>One request after the other on one connection.</summary>
/// <param name="request">Gets the connection and the number of the request.</param>
internal sealed class HttpWorkload(AgentProcess server, Action<BlockingHttpConnection, int> request) : IWorkload
{
    private const int ValueBytes = 100;
    private const int Instances = 10;

    private readonly BlockingHttpConnection _connection = new(server.HttpPort);
    private int _count;

    public static HttpWorkload ReadKey(AgentProcess server)
    {
        const string KeyPath = "/v1/kv/read/00000000";
        server.Put(KeyPath, ValueOf(0));
        return new HttpWorkload(server, static (connection, _) => connection.Get(KeyPath));
    }

    /// <summary>The writes change one key, because new keys would make each batch more expensive than the one before.</summary>
    public static HttpWorkload WriteKey(AgentProcess server) =>
        new(server, static (connection, number) => connection.Put("/v1/kv/write/00000000", ValueOf(number)));

    public static HttpWorkload ReadHealth(AgentProcess server)
    {
        Fleet.RegisterInOrder(server, "web", Instances);
        return new HttpWorkload(server, static (connection, _) => connection.Get("/v1/health/service/web?passing"));
    }

    /// <summary>The caller is one of the sources in the destination's config entry.</summary>
    public static HttpWorkload Authorize(AgentProcess server, int sources)
    {
        string destination = $"db-{sources}";
        IEnumerable<string> list = Enumerable.Range(1, sources).Select(static i => $$"""{"Name": "caller-{{i}}", "Action": "allow"}""");
        string entry = $$"""{"Kind": "service-intentions", "Name": "{{destination}}", "Sources": [{{string.Join(',', list)}}]}""";
        server.Put("/v1/config", entry);
        HttpCall call = TypicalData.Authorize($"caller-{sources}", destination);
        return new HttpWorkload(server, (connection, _) =>
        {
            string response = connection.Exchange(call.Method, call.Path, call.Body, token: string.Empty).Body;
            if (!response.Contains("Matched", StringComparison.Ordinal))
            {
                throw new BenchmarkException("no intention has matched the caller: " + response);
            }
        });
    }

    public void Perform() => request(_connection, _count++);

    public void Dispose() => _connection.Dispose();

    private static string ValueOf(int number) => number.ToString(CultureInfo.InvariantCulture).PadLeft(ValueBytes, 'v');
}
