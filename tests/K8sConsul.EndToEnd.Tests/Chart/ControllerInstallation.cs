using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Chart.Tests;

/// <summary>One of the operator's controllers with the chart's RBAC, between a real API server and a Consul with ACLs.</summary>
public abstract class ControllerInstallation : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-controller-").FullName;
    private readonly string _token = Guid.NewGuid().ToString();
    private readonly AgentProcess _agent;
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private KubeApi _operator = null!;
    private AgentProcess? _peer;

    protected ControllerInstallation()
    {
        // The operator expects port 8500 at a pod's address.
        _agent = AgentProcess.At(Loopback.TakeAddress(), AgentProcess.Program, "server", _folder,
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

    public ConsulCluster Cluster { get; private set; } = null!;

    public ManualTime Time { get; } = new(DateTimeOffset.UtcNow);

    public CollectingLogger<ControllerInstallation> Log { get; } = new();

    public async ValueTask InitializeAsync()
    {
        Server = await KubeApiServer.SharedAsync();
        Namespace = await Server.CreateNamespaceAsync();
        Api = KubeApi.Connect("test", Server.Kubeconfig, TimeProvider.System);
        await _agent.StartWithLeaderAsync();
        await InstallAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.EndAsync(_running);
        await _agent.DisposeAsync();
        await (_peer?.DisposeAsync() ?? ValueTask.CompletedTask);
        _stop.Dispose();
        _operator?.Dispose();
        Api?.Dispose();
        Directory.Delete(_folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>The server of another cluster. It starts when it is first needed.</summary>
    public async Task<AgentProcess> PeerAsync()
    {
        if (_peer is null)
        {
            _peer = new AgentProcess("peer", Directory.CreateDirectory(Path.Combine(_folder, "peer")).FullName, "-server", "-bootstrap");
            await _peer.StartWithLeaderAsync();
        }

        return _peer;
    }

    public async Task WhileStoppedAsync(Func<Task> action)
    {
        await _stop.EndAsync(_running);
        _stop.Dispose();
        _stop = new CancellationTokenSource();
        await action();
        Start();
    }

    /// <summary>The controller's clock runs only here.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition, Func<string?>? explain = null) => Eventually.TrueAsync(
        what,
        () =>
        {
            Time.Advance(TimeSpan.FromSeconds(2));
            return condition();
        },
        () => $"{explain?.Invoke()}\n{string.Join('\n', Log.Lines.TakeLast(5))}");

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

    /// <summary>Installs the chart and a ConsulCluster, and starts the controller.</summary>
    protected abstract Task InstallAsync();

    protected abstract Task RunControllerAsync(KubeApi api, ILoggerFactory loggers, CancellationToken cancellationToken);

    /// <summary>Makes the agent the server of this ConsulCluster.</summary>
    protected async Task ConnectClusterAsync(string name)
    {
        Cluster = (await Api.GetAsync(ConsulCluster.Resource, Namespace, name, default))!;
        _operator = KubeApi.Connect(OperatorIdentity.Name, await Server.KubeconfigOfAsync(Namespace, "consul-operator"), TimeProvider.System);
        await CreateServerPodAsync(new ClusterLayout(Cluster, name));
    }

    protected void Start() => _running = RunAsync();

    private async Task RunAsync()
    {
        using var loggers = new LoggerFactory([new LogProvider(Log)]);
        await RunControllerAsync(_operator, loggers, _stop.Token);
    }

    private async Task CreateServerPodAsync(ClusterLayout layout)
    {
        await Server.KubectlAsync(
            "-n", Namespace, "create", "secret", "generic", layout.AclSecretName, "--from-literal=bootstrap=" + _token);
        var pod = new V1Pod
        {
            Metadata = layout.Metadata(
                layout.ServerName(0), "server", new Dictionary<string, string> { [ClusterTokens.ModeAnnotation] = "On" }),
            Spec = new() { Containers = [new() { Name = "consul", Image = "image" }] },
        };
        await Api.CreateAsync(KubeResources.Pods, pod, default);
        var running = new JsonObject { ["status"] = new JsonObject { ["phase"] = "Running", ["podIP"] = _agent.Address } };
        await Api.MergeAsync(KubeResources.Pods, Namespace, pod.Metadata.Name, running, default, "status");
    }
}
