using System.Text.Json.Nodes;
using K8sConsul.Benchmarks.Contestants;
using static K8sConsul.Benchmarks.Scenarios.Fixtures;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>
/// The proxies of <c>web</c> and <c>db</c>, with mutual TLS between them. Consul's built-in proxy is L4 only, so at L7 two haproxy
/// processes take its place.
/// </summary>
internal sealed class ProxyPair : IDisposable
{
    private readonly List<ChildProcess> _processes = [];
    private readonly string[] _launcher;

    /// <param name="writeIntentions">Is not called for haproxy, which reads none.</param>
    /// <param name="suffix">Of the services' names, so that an agent can have several pairs.</param>
    /// <param name="launcher">What precedes the command of each proxy. It must keep the process ID.</param>
    public ProxyPair(
        Contestant contestant,
        AgentProcess agent,
        string directory,
        int layer,
        ProxyPorts ports,
        Action? writeIntentions = null,
        string suffix = "",
        string[]? launcher = null)
    {
        _launcher = launcher ?? [];
        string callee = "db" + suffix;
        string caller = "web" + suffix;
        if (layer == 7 && contestant.IsPeer)
        {
            string calleeTls = Tls(agent, directory, callee);
            string callerTls = Tls(agent, directory, caller);
            _processes.Add(StartHaproxy(directory, callee, $"{ports.Inbound} {calleeTls}", $"{ports.Application}"));
            _processes.Add(StartHaproxy(directory, caller, $"{ports.Outbound}", $"{ports.Dialed} {callerTls}"));
            return;
        }

        if (layer == 7)
        {
            agent.Put("/v1/config", $$"""{"Kind": "service-defaults", "Name": "{{callee}}", "Protocol": "http"}""");
        }

        writeIntentions?.Invoke();
        Register(agent, callee, ports.Application, ports.Inbound, upstreams: string.Empty);
        if (ports.Dialed != ports.Inbound)
        {
            DivertCallers(agent, callee, ports.Dialed);
        }

        string upstream = $$"""{"DestinationName": "{{callee}}", "LocalBindPort": {{ports.Outbound}}}""";
        Register(agent, caller, Ports.Take(), Ports.Take(), upstream);
        _processes.Add(StartSidecar(contestant, agent, callee));
        _processes.Add(StartSidecar(contestant, agent, caller));
    }

    public IReadOnlyList<ChildProcess> Processes => _processes;

    public void Dispose() => _processes.ForEach(static process => process.Dispose());

    private static void Register(AgentProcess agent, string name, int port, int sidecarPort, string upstreams) =>
        agent.Put("/v1/agent/service/register", $$"""
            {"Name": "{{name}}", "Port": {{port}}, "Connect": {"SidecarService": {
              "Address": "127.0.0.1", "Port": {{sidecarPort}},
              "Check": {"TTL": "1h", "Status": "passing"}, "Proxy": {"Upstreams": [{{upstreams}}]} } } }
            """);

    /// <summary>Consul's built-in proxy listens on its registered port, so the relay is registered as the only healthy instance.</summary>
    private static void DivertCallers(AgentProcess agent, string callee, int port)
    {
        agent.Put($"/v1/agent/service/maintenance/{callee}-sidecar-proxy?enable=true", string.Empty);
        agent.Put("/v1/agent/service/register", $$"""
            {"Name": "relay", "Kind": "connect-proxy", "Address": "127.0.0.1", "Port": {{port}},
              "Proxy": {"DestinationServiceName": "{{callee}}"} }
            """);
    }

    private ChildProcess StartSidecar(Contestant contestant, AgentProcess agent, string service)
    {
        string[] metrics = contestant.IsK8sConsul ? [$"-metrics-addr=127.0.0.1:{Ports.Take()}"] : [];
        return Launch(
            contestant.Program,
            ["connect", "proxy", "-sidecar-for=" + service, "-http-addr=" + agent.HttpAddress, "-log-level=err", .. metrics]);
    }

    private ChildProcess StartHaproxy(string directory, string name, string bind, string server) =>
        Launch("haproxy", "-db", "-f", Write(directory, name + ".cfg", $"""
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

    private ChildProcess Launch(string program, params string[] arguments)
    {
        string[] command = [.. _launcher, program, .. arguments];
        return new ChildProcess(command[0], command[1..]);
    }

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
