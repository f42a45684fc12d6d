using System.Diagnostics;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Integrations;

/// <summary>A server and a client agent with ACLs that deny by default, and mutual TLS for RPC and HTTPS.</summary>
/// <remarks>Programs under test get the client's HTTPS port and the CONSUL_* variables for it. Tests inspect the server.</remarks>
public sealed class SecuredDatacenter : IAsyncLifetime
{
    public const string ManagementToken = "11111111-2222-3333-4444-555555555555";

    private readonly Dictionary<string, string> _environment = [];
    private readonly List<AgentProcess> _agents = [];
    private readonly int _httpsPort = Ports.Take();
    private readonly Shell _shell;

    public SecuredDatacenter()
    {
        _shell = new Shell(AgentProcess.Program, _environment);
        _environment["HOME"] = _shell.Directory;
        _environment["CHECKPOINT_DISABLE"] = "1";
        _environment["DBUS_SESSION_BUS_ADDRESS"] = "disabled:";
        _environment["CONSUL_HTTP_ADDR"] = Address;
        _environment["CONSUL_HTTP_SSL"] = "true";
        _environment["CONSUL_CACERT"] = CaFile;
        _environment["CONSUL_CLIENT_CERT"] = CertificateFile;
        _environment["CONSUL_CLIENT_KEY"] = KeyFile;
    }

    public string Address => $"127.0.0.1:{_httpsPort}";

    public string CaFile => PathOf("consul-agent-ca.pem");

    public string CertificateFile => PathOf("dc1-cli-consul-0.pem");

    public string KeyFile => PathOf("dc1-cli-consul-0-key.pem");

    public async ValueTask InitializeAsync()
    {
        await RunAsync("consul tls ca create && for kind in server client cli; do consul tls cert create -$kind || exit; done");
        await StartAgentAsync("server", $"initial_management = \"{ManagementToken}\"", "-server", "-bootstrap");
        await StartAgentAsync("client", string.Empty, "-retry-join=" + _agents[0].LanAddress, $"-https-port={_httpsPort}");
        string token = await CreateTokenAsync("agent", """node "client" { policy = "write" } service_prefix "" { policy = "read" }""");
        await RunAsync("consul acl set-agent-token agent " + token);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents)
        {
            await agent.DisposeAsync();
        }

        _shell.Dispose();
    }

    public string PathOf(string file) => Path.Combine(_shell.Directory, file);

    /// <summary>Runs a shell command with the management token; it must succeed.</summary>
    public async Task<string> RunAsync(string command)
    {
        ShellResult result = await _shell.RunAsync(command, ("CONSUL_HTTP_TOKEN", ManagementToken));
        Assert.True(result.ExitCode == 0, $"{command}\n{result.Output}{result.Error}");
        return result.Output;
    }

    /// <summary>Starts a program without a token and without the caller's environment.</summary>
    public BackgroundProcess Start(params string[] command)
    {
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = _shell.Directory };
        start.Environment.Clear();
        start.Environment["PATH"] = Testbed.SearchPath;
        foreach ((string name, string value) in _environment)
        {
            start.Environment[name] = value;
        }

        return new BackgroundProcess(start);
    }

    /// <returns>The secret.</returns>
    public async Task<string> CreateTokenAsync(string name, string rules)
    {
        await RunAsync($"consul acl policy create -name {name} -rules '{rules}'");
        return (string)JsonNode.Parse(await RunAsync($"consul acl token create -policy-name {name} -format json"))!["SecretID"]!;
    }

    public async Task<JsonArray> ListAsync(string path) => JsonNode.Parse(await _agents[0].Http.GetStringAsync("/v1/" + path))!.AsArray();

    private async Task StartAgentAsync(string role, string tokens, params string[] flags)
    {
        string settings = $$"""
            acl { enabled = true, default_policy = "deny", tokens { {{tokens}} } }
            tls {
              defaults {
                ca_file = "{{CaFile}}"
                cert_file = "{{PathOf($"dc1-{role}-consul-0.pem")}}"
                key_file = "{{PathOf($"dc1-{role}-consul-0-key.pem")}}"
                verify_incoming = true
                verify_outgoing = true
              }
              internal_rpc { verify_server_hostname = true }
            }
            """;
        var agent = new AgentProcess(role, _shell.Directory, ["-hcl=" + settings, .. flags]);
        _agents.Add(agent);
        agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", ManagementToken);
        agent.Start();
        await Eventually.GetAsync<string>("ACLs work", async () => await agent.Http.GetStringAsync("/v1/acl/token/self"), () => agent.Log);
    }
}
