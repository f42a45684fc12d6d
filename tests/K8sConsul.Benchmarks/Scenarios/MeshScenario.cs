using System.Text.Json.Nodes;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;
using static K8sConsul.Benchmarks.Scenarios.Fixtures;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>
/// Requests through two proxies with mutual TLS to nginx. Consul's built-in proxy is L4 only, so at L7 two haproxy processes take its place.
/// </summary>
internal sealed class MeshScenario(BenchmarkOptions options, int layer, int connections = 32) : Scenario
{
    private readonly Row _rate = Row.Rate(Prefix(layer, connections));
    private readonly Row _cpu = new($"{Prefix(layer, connections)}-cpu", "CPU µs", MoreIsBetter: false);
    private readonly Row _memory = Row.Memory($"{Prefix(layer, connections)}-memory");
    private readonly Row _privateMemory = Row.Memory($"{Prefix(layer, connections)}-private-memory");

    public override string Name => connections == 1 ? $"mesh, L{layer}, one connection" : $"mesh, L{layer}";

    public override IReadOnlyList<Row> Rows => [_rate, _cpu, _memory, _privateMemory];

    public override bool IsOnDemand => true;

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        (int application, int inbound, int outbound) = (Ports.Take(), Ports.Take(), Ports.Take());
        using var agent = new AgentProcess(contestant, directory, "agent", "-dev", "-grpc-port=-1", "-log-level=warn");
        agent.Start();
        agent.WaitForWrite();
        using ChildProcess nginx = StartApplication(directory, application);

        if (layer == 7 && contestant.Name == Contestant.RealName)
        {
            using ChildProcess callee = StartHaproxy(directory, "db", $"{inbound} {Tls(agent, directory, "db")}", $"{application}");
            using ChildProcess caller = StartHaproxy(directory, "web", $"{outbound}", $"{inbound} {Tls(agent, directory, "web")}");
            Load(agent, outbound, [caller, callee], sink);
        }
        else
        {
            WriteIntentions(agent);
            Register(agent, "db", application, inbound, upstreams: string.Empty);
            Register(agent, "web", Ports.Take(), Ports.Take(), $$"""{"DestinationName": "db", "LocalBindPort": {{outbound}}}""");
            using ChildProcess callee = StartSidecar(contestant, agent, "db");
            using ChildProcess caller = StartSidecar(contestant, agent, "web");
            Load(agent, outbound, [caller, callee], sink);
        }
    }

    private static string Prefix(int layer, int connections) => connections == 1 ? $"mesh-l{layer}-single" : $"mesh-l{layer}";

    private void Load(AgentProcess agent, int port, ChildProcess[] proxies, Sink sink)
    {
        agent.WaitFor("has proxies that forward", () => agent.TryGet($"http://127.0.0.1:{port}/items/1")?.Length == ResponseBytes);
        IRequests requests = Requests.Get("/items/1");
        using ClosedLoop loop = ClosedLoop.Http(port, connections);
        loop.RunFor(requests, TimeSpan.Zero, options.WarmUpTime);

        double before = proxies.Sum(proxy => proxy.Usage.CpuMs);
        LoadResult load = loop.RunCount(requests, options.IsQuick || connections == 1 ? 10_000 : 100_000);
        sink.Add(_rate, load);
        sink.Add(_cpu, (proxies.Sum(proxy => proxy.Usage.CpuMs) - before) * 1000 / load.Answers);
        sink.Add(_memory, proxies.Max(proxy => proxy.Usage.ResidentMegabytes));
        sink.Add(_privateMemory, proxies.Max(proxy => proxy.Usage.PrivateMegabytes));
    }

    private void WriteIntentions(AgentProcess agent)
    {
        if (layer == 7)
        {
            agent.Put("/v1/config", """{"Kind": "service-defaults", "Name": "db", "Protocol": "http"}""");
            agent.Put("/v1/config", """
                {"Kind": "service-intentions", "Name": "db", "Sources": [
                  {"Name": "*", "Action": "deny"},
                  {"Name": "web", "Permissions": [
                    {"Action": "deny", "HTTP": {"PathPrefix": "/admin"}},
                    {"Action": "allow", "HTTP": {"PathPrefix": "/items", "Methods": ["GET"]}}]}]}
                """);
            return;
        }

        foreach ((string source, string action) in new[] { ("*", "deny"), ("web", "allow") })
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/v1/connect/intentions");
            request.Content = new StringContent($$"""{"SourceName": "{{source}}", "DestinationName": "db", "Action": "{{action}}"}""");
            using HttpResponseMessage response = agent.Http.Send(request, CancellationToken.None);
            response.EnsureSuccessStatusCode();
        }
    }

    private static void Register(AgentProcess agent, string name, int port, int sidecarPort, string upstreams) =>
        agent.Put("/v1/agent/service/register", $$"""
            {"Name": "{{name}}", "Port": {{port}}, "Connect": {"SidecarService": {
              "Address": "127.0.0.1", "Port": {{sidecarPort}},
              "Check": {"TTL": "1h", "Status": "passing"}, "Proxy": {"Upstreams": [{{upstreams}}]} } } }
            """);

    private static ChildProcess StartSidecar(Contestant contestant, AgentProcess agent, string service)
    {
        string[] metrics = contestant.Name == Contestant.OursName ? [$"-metrics-addr=127.0.0.1:{Ports.Take()}"] : [];
        return new ChildProcess(
            contestant.Program,
            ["connect", "proxy", "-sidecar-for=" + service, "-http-addr=" + agent.HttpAddress, "-log-level=err", .. metrics]);
    }

    private static ChildProcess StartHaproxy(string directory, string name, string bind, string server) =>
        new("haproxy", "-db", "-f", Write(directory, name + ".cfg", $"""
            global
              maxconn 1000
            listen {name}
              mode http
              timeout connect 5s
              timeout client 1m
              timeout server 1m
              bind 127.0.0.1:{bind}
              server next 127.0.0.1:{server}
            """));

    /// <summary>haproxy's options for mutual TLS with a certificate of the mesh.</summary>
    private static string Tls(AgentProcess agent, string directory, string service)
    {
        string? body = null;
        agent.WaitFor("has a certificate", () => (body = agent.TryGet("/v1/agent/connect/ca/leaf/" + service)) is not null);
        JsonNode leaf = JsonNode.Parse(body!)!;
        JsonNode root = JsonNode.Parse(agent.TryGet("/v1/agent/connect/ca/roots")!)!["Roots"]![0]!;
        string certificate = Write(directory, service + ".pem", (string)leaf["CertPEM"]! + "\n" + (string)leaf["PrivateKeyPEM"]!);
        return $"ssl verify required crt {certificate} ca-file {Write(directory, service + "-ca.pem", (string)root["RootCert"]!)}";
    }
}
