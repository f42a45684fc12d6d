using System.Text;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>A ConsulCluster in a real API server. The test runs the controller and the simulated nodes in turns, on a fake clock.</summary>
internal sealed class TestCluster : IDisposable
{
    private const int RoundsMax = 80;

    private KubeApi _operatorApi;
    private ClusterController _controller = null!;

    private TestCluster(KubeApiServer server, string inNamespace, string name)
    {
        (Server, Namespace, Name) = (server, inNamespace, name);
        Api = KubeApi.Connect("test", server.Kubeconfig, TimeProvider.System);
        _operatorApi = KubeApi.Connect("consul-operator", server.Kubeconfig, TimeProvider.System);
        Nodes = new SimulatedNodes(this);
        Consul.OnReload = Nodes.ReloadAsync;
        RestartOperator();
    }

    public KubeApiServer Server { get; }

    public KubeApi Api { get; }

    public string Namespace { get; }

    public string Name { get; }

    public FakeTimeProvider Time { get; } = new(DateTimeOffset.UtcNow);

    public ScriptedConsul Consul { get; } = new();

    public SimulatedNodes Nodes { get; }

    /// <summary>The other clusters that the operator knows.</summary>
    public List<ConsulCluster> Others { get; } = [];

    /// <summary>As of the last reconcile.</summary>
    public ConsulCluster Entity { get; private set; } = new();

    public ConsulClusterStatus Status => Entity.Status!;

    /// <param name="spec">The members of a YAML flow mapping.</param>
    public static async Task<TestCluster> CreateAsync(string spec = "", string name = "consul", string? inNamespace = null)
    {
        var cluster = new TestCluster(await KubeApiServer.SharedAsync(), inNamespace ?? $"cluster-{Guid.NewGuid():N}", name);
        await cluster.Api.ApplyAsync(KubeResources.Namespaces, Yaml.To<V1Namespace>($"metadata: {{name: {cluster.Namespace}}}"), default);
        ConsulCluster entity = Yaml.To<ConsulCluster>($"{{metadata: {{name: {name}}}, spec: {{{spec}}}}}");

        // These nodes run no Jobs, and each round costs requests. The simulation has the defaults.
        entity.Spec.Rollout ??= new RolloutSpec { CanarySeconds = 0, Trial = false };
        cluster.Entity = await cluster.CreateAsync(ConsulCluster.Resource, entity);
        return cluster;
    }

    public static async Task<TestCluster> RunningAsync(string spec = "", string name = "consul", string? inNamespace = null)
    {
        TestCluster cluster = await CreateAsync(spec, name, inNamespace);
        await cluster.SettleAsync();
        return cluster;
    }

    /// <summary>A configuration that was changed and set back has a hash in the name of its ConfigMap, unlike the first one.</summary>
    public static string WithoutHashes(string objects) => Regex.Replace(objects, "-config-[0-9a-f]{16}", "-config");

    public void RestartOperator(string? kubeconfig = null, Platform? platform = null)
    {
        if (kubeconfig is not null)
        {
            _operatorApi.Dispose();
            _operatorApi = KubeApi.Connect("consul-operator", kubeconfig, TimeProvider.System);
        }

        var events = new EventRecorder(_operatorApi, "consul-operator", Time, NullLogger.Instance);
        var notes = new NoteWriter(() => [], (_, _, _) => Task.CompletedTask, Time);
        _controller = new ClusterController(_operatorApi, Consul, events, notes, "k8s-consul", Time, NullLogger<ClusterController>.Instance)
        {
            Platform = platform ?? Platform.Default,
            Clusters = () => Others,
        };
    }

    /// <returns>Whether the controller succeeded and has nothing left to do.</returns>
    public async Task<bool> ReconcileAsync()
    {
        try
        {
            return await _controller.ReconcileAsync(Entity, default) > TimeSpan.FromSeconds(1);
        }
        catch (ReportedFailureException)
        {
            return false;
        }
        finally
        {
            Entity = await GetAsync(ConsulCluster.Resource, Name);
        }
    }

    public async Task RunAsync(int rounds)
    {
        for (int round = 0; round < rounds; round++)
        {
            await RoundAsync();
        }
    }

    /// <summary>Runs until the cluster is Ready and the controller is idle.</summary>
    public async Task SettleAsync()
    {
        for (int round = 0; !await RoundAsync() || Status.Phase != "Ready"; round++)
        {
            Assert.True(round < RoundsMax, $"the cluster does not settle: {Status.Phase}: {Status.Message}");
        }
    }

    public async Task ChangeAndSettleAsync(string spec)
    {
        await ChangeAsync(spec);
        await SettleAsync();
    }

    public Task FinalizeAsync() => _controller.FinalizeAsync(Entity, default);

    public Task ChangeAsync(string spec) => PatchAsync(ConsulCluster.Resource, Name, $"spec: {{{spec}}}");

    public Task AnnotateAsync(string name, string value) =>
        PatchAsync(ConsulCluster.Resource, Name, $"metadata: {{annotations: {{k8sconsul.io/{name}: '{value}'}}}}");

    public V1Condition Condition(string type) => Status.Conditions!.Single(condition => condition.Type == type);

    /// <summary>Asserts that both the status and a Warning Event report a problem.</summary>
    public async Task AssertReportsAsync(string reason, string text)
    {
        V1Condition applied = Condition("SpecApplied");
        Assert.Contains(text, applied.Message, StringComparison.Ordinal);
        Assert.Equal(("False", reason), (applied.Status, applied.Reason));
        await AssertWarnsAsync(reason, text);
    }

    public async Task AssertWarnsAsync(string reason, string text) => Assert.Contains(
        await ListAsync(KubeResources.Events),
        found => found.Type == "Warning" && found.Reason == reason && found.Message.Contains(text, StringComparison.Ordinal));

    /// <summary>The template that all servers are to get. During a rollout, the StatefulSet may have the proven one instead.</summary>
    public async Task<V1PodTemplateSpec> ServerTemplateAsync()
    {
        V1StatefulSet servers = await GetAsync(KubeResources.StatefulSets, Name + "-server");
        return StoredRollout.Of(servers.Metadata)?.Next ?? servers.Spec.Template;
    }

    public async Task<string> SecretEntryAsync(string name, string entry) =>
        Encoding.UTF8.GetString((await GetAsync(KubeResources.Secrets, name)).Data[entry]);

    public Task SetSecretAsync(string name, params (string Entry, string Value)[] entries)
    {
        var secret = new V1Secret
        {
            Metadata = new V1ObjectMeta { Name = name, NamespaceProperty = Namespace },
            Data = entries.ToDictionary(entry => entry.Entry, entry => Encoding.UTF8.GetBytes(entry.Value)),
        };
        return Api.ApplyAsync(KubeResources.Secrets, secret, default);
    }

    public Task<T?> FindAsync<T>(KubeResource<T> resource, string name)
        where T : class, IKubernetesObject<V1ObjectMeta> => Api.GetAsync(resource, Namespace, name, default);

    public async Task<T> GetAsync<T>(KubeResource<T> resource, string name)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        await FindAsync(resource, name) ?? throw new InvalidOperationException($"no {resource.Kind} {name}: {Entity.Status?.Message}");

    public async Task<IReadOnlyList<T>> ListAsync<T>(KubeResource<T> resource)
        where T : class, IKubernetesObject<V1ObjectMeta> => (await Api.ListAsync(resource, Namespace, Selection.All, default)).Items;

    public async Task<string[]> NamesAsync<T>(KubeResource<T> resource)
        where T : class, IKubernetesObject<V1ObjectMeta> => [.. (await ListAsync(resource)).Select(item => item.Metadata.Name)];

    public Task<T> CreateAsync<T>(KubeResource<T> resource, string yaml)
        where T : class, IKubernetesObject<V1ObjectMeta> => CreateAsync(resource, Yaml.To<T>(yaml));

    public Task<T> CreateAsync<T>(KubeResource<T> resource, T created)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        created.Metadata.NamespaceProperty = Namespace;
        return Api.CreateAsync(resource, created, default);
    }

    public Task<T> PatchAsync<T>(KubeResource<T> resource, string name, string yaml, string? subresource = null)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        Api.MergeAsync(resource, Namespace, name, Yaml.ToJson(yaml), default, subresource);

    public Task<T> ReplaceAsync<T>(KubeResource<T> resource, T changed, string? subresource = null)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        changed.Metadata.ManagedFields = null;
        return Api.ReplaceAsync(resource, changed, default, subresource);
    }

    public Task DeleteAsync<T>(KubeResource<T> resource, params string[] names)
        where T : class, IKubernetesObject<V1ObjectMeta> =>
        Task.WhenAll(names.Select(name => Api.DeleteAsync(resource, Namespace, name, default)));

    public void Dispose()
    {
        Api.Dispose();
        _operatorApi.Dispose();
    }

    private async Task<bool> RoundAsync()
    {
        bool isIdle = await ReconcileAsync();
        await Nodes.StepAsync();
        Assert.Empty(Nodes.Partitions);
        Time.Advance(TimeSpan.FromSeconds(2));
        return isIdle;
    }
}
