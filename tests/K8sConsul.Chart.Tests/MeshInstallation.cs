using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator;
using K8sConsul.Operator.ConfigEntries;
using K8sConsul.Operator.Objects;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Chart.Tests;

/// <summary>The controller of mesh resources with the chart's RBAC and CRDs, between a real API server and a Consul with ACLs.</summary>
public sealed class MeshInstallation : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-mesh-").FullName;
    private readonly string _token = Guid.NewGuid().ToString();
    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private readonly CollectingLogger<MeshInstallation> _log = new();
    private readonly AgentProcess _agent;
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private KubeApi _operator = null!;
    private ConsulCluster _cluster = null!;

    public MeshInstallation()
    {
        // The operator expects port 8500 at a pod's address.
        int unique = Ports.Take();
        _agent = AgentProcess.At($"127.77.{unique / 256}.{unique % 256}", AgentProcess.Program, "server", _folder,
        [
            "-server", "-bootstrap", "-hcl=connect { enabled = true }",
            $$"""-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{_token}}" } }""",
        ]);
        _agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", _token);
    }

    public KubeApiServer Server { get; private set; } = null!;

    public KubeApi Api { get; private set; } = null!;

    public string Namespace { get; private set; } = "";

    public HttpClient Consul => _agent.Http;

    public async ValueTask InitializeAsync()
    {
        EntityJson.Register();
        Server = await KubeApiServer.SharedAsync();
        Namespace = await Server.CreateNamespaceAsync();
        Api = KubeApi.Connect("test", Server.Kubeconfig);
        await _agent.StartWithLeaderAsync();
        await Server.ApplyAsync(Namespace, Charts.Deploy(Server, Namespace, "--values", MeshValuesTests.ValuesFile).ClusterYaml());
        _cluster = (await Api.GetAsync(ConsulCluster.Resource, Namespace, "consul-consul", default))!;
        _operator = KubeApi.Connect(OperatorRun.Name, await Server.KubeconfigOfAsync(Namespace, "consul-operator"));
        await CreateServerPodAsync(new ClusterLayout(_cluster, _cluster.Metadata.Name));

        // The CRDs appear while the controller runs.
        _running = RunAsync();
        await Eventually.TrueAsync(() => _log.Lines.Any(line => line.Contains("not watched", StringComparison.Ordinal)), "no CRD is found");
        Charts.Deploy(Server, Namespace, "--values", MeshValuesTests.ValuesFile, "--set", "crds.mesh=null");
        foreach (ResourceKind kind in ResourceKind.All)
        {
            await Eventually.TrueAsync(kind.Name + " is served", () => Api.ServesAsync(kind.Api, default));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        await _agent.DisposeAsync();
        _stop.Dispose();
        _operator?.Dispose();
        Api?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    public async Task WhileStoppedAsync(Func<Task> action)
    {
        await _stop.EndAsync(_running);
        _stop.Dispose();
        _stop = new CancellationTokenSource();
        await action();
        _running = RunAsync();
    }

    /// <param name="body">YAML beside the metadata.</param>
    /// <param name="metadata">More fields of the metadata.</param>
    public Task ApplyAsync(string kind, string name, string body, string metadata = "") => Server.ApplyAsync(
        Namespace, $"apiVersion: {MeshResource.Group}/v1alpha1\nkind: {kind}\nmetadata: {{name: {name}, {metadata}}}\n{body}");

    public Task DeleteAsync(string kind, string name) => Api.DeleteAsync(ApiOf(kind), Namespace, name, default);

    public Task<MeshResource?> GetAsync(string kind, string name) => Api.GetAsync(ApiOf(kind), Namespace, name, default);

    /// <summary>Waits until the current generation has this reason in its Synced condition, and returns the message.</summary>
    public async Task<string> ExpectAsync(string kind, string name, string reason = SyncResult.Synced)
    {
        V1Condition? synced = null;
        await UntilAsync(
            $"{kind} {name} is {reason}",
            async () =>
            {
                MeshResource resource = (await GetAsync(kind, name))!;
                synced = resource.Status?.Conditions?.Single();
                return synced?.Reason == reason && synced.ObservedGeneration == resource.Metadata.Generation;
            },
            () => synced?.Message);
        Assert.Equal(reason == SyncResult.Synced ? "True" : "False", synced!.Status);
        return synced.Message;
    }

    /// <summary>The controller's clock runs only here.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition, Func<string?>? explain = null) => Eventually.TrueAsync(
        what,
        () =>
        {
            _time.Advance(TimeSpan.FromSeconds(2));
            return condition();
        },
        () => $"{explain?.Invoke()}\n{string.Join('\n', _log.Lines.TakeLast(5))}");

    /// <returns>Null for 404.</returns>
    public async Task<JsonNode?> ReadAsync(string path)
    {
        using HttpResponseMessage response = await Consul.GetAsync("/v1/" + path);
        return response.StatusCode == HttpStatusCode.NotFound
            ? null
            : JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
    }

    public async Task PutAsync(string path, HttpContent body)
    {
        using HttpResponseMessage response = await Consul.PutAsync("/v1/" + path, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private static KubeResource<MeshResource> ApiOf(string kind) => ResourceKind.All.Single(known => known.Name == kind).Api;

    private async Task RunAsync()
    {
        using var loggers = new LoggerFactory([new LogProvider(_log)]);
        await new ConfigEntryController(_operator, [null], () => [_cluster], _time, loggers).RunAsync(_stop.Token);
    }

    private async Task CreateServerPodAsync(ClusterLayout layout)
    {
        await Server.KubectlAsync(
            "-n", Namespace, "create", "secret", "generic", layout.AclSecretName, "--from-literal=bootstrap=" + _token);
        var pod = new V1Pod
        {
            Metadata = layout.Metadata(layout.ServerName(0), "server"),
            Spec = new() { Containers = [new() { Name = "consul", Image = "image" }] },
        };
        await Api.CreateAsync(KubeResources.Pods, pod, default);
        var running = new JsonObject { ["status"] = new JsonObject { ["phase"] = "Running", ["podIP"] = _agent.Address } };
        await Api.MergeAsync(KubeResources.Pods, Namespace, pod.Metadata.Name, running, default, "status");
    }

    private sealed class LogProvider(ILogger logger) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => logger;

        public void Dispose()
        {
        }
    }
}
