using System.Net;
using System.Text.Json.Nodes;

namespace K8sConsul.Registrator.Tests.EndToEnd;

/// <summary>
/// A server and two nodes' agents and registrators as the operator runs them, with ACLs, and a real API server on which the registrators
/// have only a Role. The test writes the status of pods in place of a kubelet.
/// </summary>
[CiTier]
public sealed class AgentRestartTests : IAsyncDisposable
{
    private const string ManagementToken = "11111111-1111-1111-1111-111111111111";
    private const string RegistratorToken = "22222222-2222-2222-2222-222222222222";

    private const string Acl = $$"""
        -hcl=acl { enabled = true default_policy = "deny" tokens { master = "{{ManagementToken}}" agent = "{{ManagementToken}}" } }
        """;

    private const string Rbac = """
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: registrator}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: registrator}
        rules:
          - {apiGroups: [""], resources: [pods, services], verbs: [get, list, watch]}
          - {apiGroups: [""], resources: [events], verbs: [create, patch]}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: RoleBinding
        metadata: {name: registrator}
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: registrator}
        subjects: [{kind: ServiceAccount, name: registrator}]
        """;

    // Waits that are longer than the test's timeouts: no step may pass because one of them ended.
    private static readonly string[] Variables =
        ["K8SCONSUL_NODE_ID_SEED=test", "K8SCONSUL_SHUTDOWN_DELAY=5s", "K8SCONSUL_RESTART_GRACE=5m", "K8SCONSUL_REGISTRATOR_WAIT=5m"];

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-restart-").FullName;
    private readonly List<AgentProcess> _agents = [];
    private readonly List<BackgroundProcess> _registrators = [];
    private KubeApiServer _kube = null!;
    private string _namespace = "";
    private string _kubeconfig = "";

    private AgentProcess Server => _agents[0];

    [Fact]
    public async Task The_catalog_follows_the_pods_of_a_node_without_a_gap_while_its_agent_is_replaced()
    {
        await Task.WhenAll(StartKubernetesAsync(), StartServerAsync());
        byte[] snapshot = await Server.Http.GetByteArrayAsync("/v1/snapshot");
        AgentProcess old = StartAgent("n1");
        BackgroundProcess oldRegistrator = StartRegistrator(old);
        StartRegistrator(StartAgent("n2"));
        await Task.WhenAll(RunPodAsync("stays"), RunPodAsync("ends"), RunPodAsync("fails"), RunPodAsync("rests"));
        await HealthyAsync("ends fails rests stays");
        string[] resting = await Task.WhenAll(IdAsync("service", "rests"), IdAsync("connect", "rests"));
        await Task.WhenAll(resting.Select(id => SetMaintenanceAsync(old, id, isEnabled: true)));
        await HealthyAsync("ends fails stays");
        await ReadinessAsync(old, HttpStatusCode.OK);
        string indexes = await IndexesAsync();

        // The probe fails only during the shutdown delay, so the polling begins before the signal.
        Task draining = ReadinessAsync(old, HttpStatusCode.ServiceUnavailable);
        await Task.WhenAll(draining, old.SendSignalAsync("TERM"), oldRegistrator.SignalAsync("TERM"));
        Assert.Equal((0, 0), (await old.EndAsync(), await oldRegistrator.WaitForExitAsync()));

        // The registrator of n2 stands in.
        await _kube.KubectlAsync("-n", _namespace, "delete", "pod", "ends", "--wait=false");
        await Task.WhenAll(SetReadyAsync("fails", isReady: false), RunPodAsync("starts"));
        await HealthyAsync("starts stays");

        // Like a new pod, it has another address and no data.
        AgentProcess next = StartAgent("n1");
        await Eventually.TrueAsync("it has joined", async () => (await next.Http.GetAsync("/v1/status/leader")).IsSuccessStatusCode, Logs);
        await ReadinessAsync(next, HttpStatusCode.ServiceUnavailable);
        Assert.Equal(HttpStatusCode.Forbidden, (await next.Http.PutAsync("/v1/internal/registrator/synced", content: null)).StatusCode);
        BackgroundProcess registrator = StartRegistrator(next);
        await ReadinessAsync(next, HttpStatusCode.OK);
        Assert.Equal(indexes, await IndexesAsync());

        // It has taken over the maintenance, and can end it.
        Assert.DoesNotContain("rests", (await InstancesAsync("service")).Select(PodOf));
        await Task.WhenAll(resting.Select(id => SetMaintenanceAsync(next, id, isEnabled: false)));
        await HealthyAsync("rests starts stays");

        // Only the agent's own resync can bring the services back; its periodic one would come after the timeout.
        await Task.WhenAll(_registrators[1].KillAsync(), registrator.KillAsync());
        (await Server.Http.PutAsync("/v1/snapshot", new ByteArrayContent(snapshot))).EnsureSuccessStatusCode();
        await HealthyAsync("rests starts stays", TimeSpan.FromSeconds(45));

        // An agent that dies has announced nothing, and gets no grace.
        await next.KillAsync();
        await HealthyAsync("");
    }

    public async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(Logs());
        foreach (IAsyncDisposable process in _registrators.Concat<IAsyncDisposable>(_agents))
        {
            await process.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private async Task StartKubernetesAsync()
    {
        _kube = await KubeApiServer.SharedAsync();
        _namespace = await _kube.CreateNamespaceAsync();
        await _kube.ApplyAsync(_namespace, Rbac);
        _kubeconfig = await _kube.KubeconfigOfAsync(_namespace, "registrator");
    }

    private async Task StartServerAsync()
    {
        _agents.Add(new AgentProcess("server", _folder, "-server", "-bootstrap", Acl));
        HttpClient http = Server.Http;
        http.DefaultRequestHeaders.Add("X-Consul-Token", ManagementToken);
        Server.Start();
        await Eventually.TrueAsync("ACLs work", async () => (await http.GetAsync("/v1/acl/token/self")).IsSuccessStatusCode, Logs);
        var policy = new { Name = "registrator", Rules = """service_prefix "" { policy = "write" } node_prefix "" { policy = "read" }""" };
        var token = new { SecretID = RegistratorToken, Policies = new[] { new { policy.Name } } };
        (await http.PutAsJsonAsync("/v1/acl/policy", policy)).EnsureSuccessStatusCode();
        (await http.PutAsJsonAsync("/v1/acl/token", token)).EnsureSuccessStatusCode();
    }

    private AgentProcess StartAgent(string node)
    {
        var agent = new AgentProcess(node, Path.Combine(_folder, $"{_agents.Count}"), "-retry-join=" + Server.LanAddress, Acl)
        {
            Launcher = ["env", .. Variables],
        };
        _agents.Add(agent);
        agent.Start();
        return agent;
    }

    private BackgroundProcess StartRegistrator(AgentProcess agent)
    {
        _registrators.Add(new BackgroundProcess("env",
        [
            .. Variables, $"CONSUL_HTTP_ADDR={agent.Address}:{agent.HttpPort}", "CONSUL_HTTP_TOKEN=" + RegistratorToken,
            TestedProgram.Registrator, "pods",
            "-node=" + agent.Name, "-kubeconfig=" + _kubeconfig, "-namespaces=" + _namespace, "-cluster-id=test",
            $$"""-mesh={"cluster": "a/b", "defaultNamespace": "{{_namespace}}", "grants": [], "hasAcls": true}""",
        ]));
        return _registrators[^1];
    }

    private async Task RunPodAsync(string name)
    {
        await _kube.ApplyAsync(_namespace, $$"""
            apiVersion: v1
            kind: Pod
            metadata:
              name: {{name}}
              annotations: {SERVICE_NAME: web, consul.hashicorp.com/connect-inject-status: injected, k8sconsul.io/mesh-cluster: a/b}
            spec:
              nodeName: n1
              serviceAccountName: web
              containers: [{name: main, image: web, ports: [{containerPort: 80}]}, {name: consul-dataplane, image: proxy}]
            """);
        await SetReadyAsync(name, isReady: true);
    }

    private Task<string> SetReadyAsync(string name, bool isReady) => _kube.KubectlAsync(
        "-n", _namespace, "patch", "pod", name, "--subresource=status", "-p",
        $$"""{"status": {"phase": "Running", "podIP": "fd00::5", "conditions": [{"type": "Ready", "status": "{{isReady}}"}]} }""");

    private static async Task SetMaintenanceAsync(AgentProcess agent, string serviceId, bool isEnabled)
    {
        string path = $"/v1/agent/service/maintenance/{Uri.EscapeDataString(serviceId)}?enable={(isEnabled ? "true" : "false")}";
        using var request = new HttpRequestMessage(HttpMethod.Put, path) { Headers = { { "X-Consul-Token", ManagementToken } } };
        (await agent.Http.SendAsync(request)).EnsureSuccessStatusCode();
    }

    private Task ReadinessAsync(AgentProcess agent, HttpStatusCode expected) => Eventually.TrueAsync(
        $"the probe gets {expected}", async () => (await agent.Http.GetAsync("/v1/status/leader?ready")).StatusCode == expected);

    private Task HealthyAsync(string pods, TimeSpan? timeout = null) => Eventually.TrueAsync(
        $"the healthy pods and their sidecars are [{pods}]",
        async () => (await Task.WhenAll(InstancesAsync("service"), InstancesAsync("connect")))
            .All(instances => string.Join(' ', instances.Select(PodOf).Order(StringComparer.Ordinal)) == pods),
        timeout: timeout);

    /// <summary>These would change if the pod's service had been removed, or its node had failed, however briefly.</summary>
    private async Task<string> IndexesAsync()
    {
        JsonNode instance = (await InstancesAsync("service")).Single(found => PodOf(found) == "stays")!;
        JsonNode serfHealth = instance["Checks"]!.AsArray().Single(check => (string?)check!["CheckID"] == "serfHealth")!;
        return $"{instance["Service"]!["CreateIndex"]} {serfHealth["ModifyIndex"]}";
    }

    private async Task<string> IdAsync(string kind, string pod) =>
        (string)(await InstancesAsync(kind)).Single(found => PodOf(found) == pod)!["Service"]!["ID"]!;

    private async Task<JsonArray> InstancesAsync(string kind) =>
        (await Server.Http.GetFromJsonAsync<JsonArray>($"/v1/health/{kind}/web?passing"))!;

    private static string PodOf(JsonNode? instance) => (string)instance!["Service"]!["Meta"]!["pod-name"]!;

    private string Logs() => string.Join('\n', _agents.Select(agent => agent.Log).Concat(_registrators.Select(process => process.Log)));
}
