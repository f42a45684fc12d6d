using System.Globalization;
using System.Text;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>What access control and TLS add to the processor time of a read.</summary>
internal sealed class SecurityScenario(BenchmarkOptions options) : Scenario
{
    private const int Connections = 16;
    private const int Instances = 100;
    private const string Secret = "6d1a3ac3-5e38-4a4e-9d4b-2f9c6c1f6f0e";
    private const string KeyPath = "/v1/kv/read";
    private const string HealthPath = "/v1/health/service/many?passing";

    private static readonly (Row Plain, Row Token, Row Tls) KeyRead = Rows3("kv-read-cost");
    private static readonly (Row Plain, Row Token, Row Tls) HealthRead = Rows3("health-100-instances-cost");

    public override string Name => "access control and TLS";

    public override IReadOnlyList<Row> Rows =>
        [KeyRead.Plain, KeyRead.Token, KeyRead.Tls, HealthRead.Plain, HealthRead.Token, HealthRead.Tls];

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        int httpsPort = Ports.Take();
        (string certificate, string key) = Fixtures.MakeCertificate(directory);
        string tls = string.Create(
            CultureInfo.InvariantCulture, $"ports {{ https = {httpsPort} }} cert_file = \"{certificate}\" key_file = \"{key}\"");
        using (Cluster open = Cluster.Start(contestant, Path.Combine(directory, "open"), servers: 1, configuration: tls))
        {
            AgentProcess server = open.Servers[0];
            Fill(server);
            Cost(server, server.HttpPort, isTls: false, KeyPath, token: null, sink, KeyRead.Plain);
            Cost(server, httpsPort, isTls: true, KeyPath, token: null, sink, KeyRead.Tls);
            Cost(server, server.HttpPort, isTls: false, HealthPath, token: null, sink, HealthRead.Plain);
            Cost(server, httpsPort, isTls: true, HealthPath, token: null, sink, HealthRead.Tls);
        }

        string acl = $"acl {{ enabled = true default_policy = \"deny\" tokens {{ master = \"{Secret}\" }} }}";
        using Cluster closed = Cluster.Start(contestant, Path.Combine(directory, "closed"), servers: 1, configuration: acl, token: Secret);
        AgentProcess guarded = closed.Servers[0];
        Fill(guarded);
        string reader = ReadersToken(guarded);
        Cost(guarded, guarded.HttpPort, isTls: false, KeyPath, reader, sink, KeyRead.Token);
        Cost(guarded, guarded.HttpPort, isTls: false, HealthPath, reader, sink, HealthRead.Token);
    }

    private static (Row Plain, Row Token, Row Tls) Rows3(string name) => (Cost(name), Cost(name + "-token"), Cost(name + "-tls"));

    private static Row Cost(string name) => new(name, "CPU µs", MoreIsBetter: false);

    private void Cost(AgentProcess server, int port, bool isTls, string path, string? token, Sink sink, Row row)
    {
        if (!sink.Wants(row))
        {
            return;
        }

        string header = token is null ? string.Empty : $"X-Consul-Token: {token}\r\n";
        byte[] request = Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: localhost\r\n{header}\r\n");
        using var load = new StreamLoop(port, isTls, Connections, request);
        Thread.Sleep(options.WarmUpTime);
        (double cpuMs, long answers) = (server.Usage.CpuMs, load.Answers);
        Thread.Sleep(options.LoadTime);
        sink.Add(row, (server.Usage.CpuMs - cpuMs) * 1000 / (load.Answers - answers));
    }

    private static void Fill(AgentProcess server)
    {
        server.Put(KeyPath, new string('v', 100));
        Fleet.Register(server, "many", Instances);
    }

    /// <summary>One that may read what is read here, and a few things more, as a program's token does.</summary>
    private static string ReadersToken(AgentProcess server)
    {
        const string Rules = """
            key_prefix \"\" { policy = \"read\" } key_prefix \"app/\" { policy = \"write\" } key \"app/secret\" { policy = \"deny\" }
            node_prefix \"\" { policy = \"read\" } service_prefix \"\" { policy = \"read\" } service \"web\" { policy = \"write\" }
            """;
        server.Put("/v1/acl/policy", $$"""{"Name": "reader", "Rules": "{{Rules.ReplaceLineEndings(" ")}}"}""");
        const string Reader = "0b1f4c57-0df6-4c2c-8f7e-3f2a5d0c9a11";
        server.Put("/v1/acl/token", $$"""{"SecretID": "{{Reader}}", "Policies": [{"Name": "reader"}]}""");
        return Reader;
    }
}
