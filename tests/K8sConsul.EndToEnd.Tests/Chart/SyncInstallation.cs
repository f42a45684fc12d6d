using System.Diagnostics;
using System.Text.Json.Nodes;

namespace K8sConsul.Chart.Tests;

/// <summary>Service sync with the chart's arguments and RBAC, between a real API server and a real agent with ACLs and HTTPS.</summary>
internal sealed class SyncInstallation : IAsyncDisposable
{
    /// <summary>The policy that docs/guides/service-sync.md states.</summary>
    private const string Rules =
        """node "k8s-sync" { policy = "write" } node_prefix "" { policy = "read" } service_prefix "" { policy = "write" }""";

    private const string Name = "consul-consul-sync-catalog";

    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly List<BackgroundProcess> _processes = [];
    private readonly int _httpsPort = Ports.Take();
    private readonly string _token = Guid.NewGuid().ToString();
    private readonly KubeApiServer _server;
    private readonly string _namespace;
    private readonly AgentProcess _agent;
    private string[] _arguments = [];
    private string _cluster = "";
    private string _kubeconfig = "";
    private string _policyId = "";

    public SyncInstallation(KubeApiServer server, string inNamespace)
    {
        (_server, _namespace) = (server, inNamespace);
        string management = Guid.NewGuid().ToString();
        _agent = new AgentProcess("server", _shell.Directory, "-server", "-bootstrap", $$"""
            -hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{management}}" } }
            ports { https = {{_httpsPort}} }
            cert_file = "{{_shell.Directory}}/dc1-server-consul-0.pem"
            key_file = "{{_shell.Directory}}/dc1-server-consul-0-key.pem"
            """);
        _agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", management);
    }

    public async Task InstallAsync(string values)
    {
        await RunAsync("consul tls ca create && consul tls cert create -server && cp consul-agent-ca.pem trusted.pem");
        await _agent.StartWithLeaderAsync();
        string common = $"crds.install=false,syncCatalog.enabled=true,syncCatalog.k8sAllowNamespaces={{{_namespace}}}";
        Manifest deployment = Charts.Deploy(_server, _namespace, "--set", common, "--set", values).Single("Deployment", Name);
        _arguments = [.. deployment.List("spec.template.spec.containers[0].args").Select(argument => argument.Text(""))];
        _cluster = deployment.Text("spec.template.spec.containers[0].env[name=K8SCONSUL_CLUSTER].value");
        _kubeconfig = await _server.KubeconfigOfAsync(_namespace, Name);

        await Eventually.GetAsync("the management token is valid", () => GetAsync("acl/token/self"), () => _agent.Log);
        _policyId = (string)(await PutAsync("acl/policy", Policy(Rules)))["ID"]!;
        await PutAsync("acl/token", $$"""{"SecretID": "{{_token}}", "Policies": [{"Name": "sync"}]}""");
    }

    public BackgroundProcess Start(params string[] more)
    {
        string program = TestedProgram.Registrator;
        var start = new ProcessStartInfo(program, ["sync", "-kubeconfig=" + _kubeconfig, .. _arguments, .. more]);
        start.Environment["CONSUL_HTTP_ADDR"] = $"https://127.0.0.1:{_httpsPort}";
        start.Environment["CONSUL_CACERT"] = Path.Combine(_shell.Directory, "trusted.pem");
        start.Environment["CONSUL_HTTP_TOKEN"] = _token;
        start.Environment["K8SCONSUL_CLUSTER"] = _cluster;
        _processes.Add(new BackgroundProcess(start));
        return _processes[^1];
    }

    /// <summary>Runs a command in the folder of the certificates. Sync trusts the CA in <c>trusted.pem</c>.</summary>
    public async Task RunAsync(string command)
    {
        ShellResult result = await _shell.RunAsync(command);
        Assert.True(result.ExitCode == 0, result.Error);
    }

    public Task SetRulesAsync(string rules) => PutAsync("acl/policy/" + _policyId, Policy(rules));

    public async Task<JsonNode?> GetAsync(string path) => JsonNode.Parse(await _agent.Http.GetStringAsync("/v1/" + path));

    public async Task<JsonNode> PutAsync(string path, string body)
    {
        using HttpResponseMessage response = await _agent.Http.PutAsync("/v1/" + path, new StringContent(body));
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    /// <summary>Waits until the instances of a service are these, each as address, port and the status of its checks.</summary>
    public Task ExpectInstancesAsync(string service, params string[] expected) => ExpectAsync(string.Join(", ", expected), async () =>
    {
        IEnumerable<string> instances =
            from entry in (await GetAsync("health/service/" + service))!.AsArray()
            let status = string.Concat(entry!["Checks"]!.AsArray().Select(check => $" {check!["Status"]}"))
            select $"{entry!["Service"]!["Address"]}:{entry["Service"]!["Port"]}{status}";
        return string.Join(", ", instances.Order(StringComparer.Ordinal));
    });

    public Task ExpectObjectsAsync(string kind, string jsonPath, string expected) =>
        ExpectAsync(expected, () => _server.KubectlAsync("-n", _namespace, "get", kind, "-o", "jsonpath=" + jsonPath));

    /// <summary>Reads only the sync's own Events, because the API server sometimes warns about the address of a new Service.</summary>
    public Task ExpectEventsAsync(string jsonPath, string expected) => ExpectAsync(
        expected,
        () => _server.KubectlAsync("-n", _namespace, "get", "events", "--field-selector=source=consul-sync", "-o", "jsonpath=" + jsonPath));

    public async ValueTask DisposeAsync()
    {
        foreach (BackgroundProcess process in _processes)
        {
            await process.DisposeAsync();
        }

        await _agent.DisposeAsync();
        _shell.Dispose();
    }

    private static string Policy(string rules) => new JsonObject { ["Name"] = "sync", ["Rules"] = rules }.ToJsonString();

    private Task ExpectAsync(string expected, Func<Task<string>> read)
    {
        string last = "";
        return Eventually.TrueAsync(
            $"[{expected}]",
            async () => (last = await read()) == expected,
            () => $"[{last}]\n" + string.Concat(_processes.Select(p => p.Log)));
    }
}
