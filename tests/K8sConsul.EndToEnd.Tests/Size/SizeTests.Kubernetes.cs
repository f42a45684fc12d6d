using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Chart.Tests.SelfService;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>
/// The controllers, with a real API server and a real Consul server. The test writes what kubelets and Kubernetes's own controllers would.
/// </summary>
public abstract partial class SizeTests
{
    /// <summary>The chart's limits.</summary>
    private const int OperatorMebibytes = 256;
    private const int SyncMebibytes = 256;
    private const int RegistratorMebibytes = 128;

    private const int EndpointsPerService = 30;
    private const int KubeWorkers = 4;
    private const int PodsPerNode = 110;
    private const string Applications = "default";

    /// <summary>As on Kubernetes, but with a grace that outlasts the scenario.</summary>
    private static readonly string[] _restartVariables = ["K8SCONSUL_RESTART_GRACE=5m", "K8SCONSUL_REGISTRATOR_WAIT=30s"];

    /// <summary>The bytes are those between the operator and the API server.</summary>
    [Fact]
    public async Task The_operator_follows_5000_agents_without_listing_them_again()
    {
        const string Namespace = ScaleInstallation.Namespace;
        int nodes = Scaled(5000);
        ScaleInstallation installation = _site.Own(new ScaleInstallation());
        await installation.StartAsync();
        KubeApi api = installation.Api;
        await api.MergeAsync(ConsulCluster.Resource, Namespace, "consul", Json("""{"spec": {"agents": {"enabled": true}}}"""), default);
        V1DaemonSet agents = await Eventually.GetAsync(
            "the agents have a DaemonSet",
            () => api.GetAsync(KubeResources.DaemonSets, Namespace, "consul-client", default),
            () => installation.Operator.Log);

        // The operator that is measured starts in a full cluster.
        await installation.Operator.DisposeAsync();
        await installation.Registrator.DisposeAsync();
        await RunAgentPodsAsync(api, agents, nodes);
        (CountingRelay relay, string kubeconfig) = Relayed(await installation.Server.KubeconfigOfAsync(Namespace, "consul-operator"));
        string[] command = [TestedProgram.Operator, "--kubeconfig", kubeconfig, "--listen", $"http://127.0.0.1:{Ports.Take()}"];
        LimitedProgram program = _site.Start("operator", OperatorMebibytes, command);
        await UntilReadyAsync(nodes);

        Cost cost = await MeasureAsync(program, () => relay.Bytes, async number =>
        {
            JsonObject unready = Json("""{"status": {"conditions": [{"type": "Ready", "status": "False"}]}}""");
            await api.MergeAsync(KubeResources.Pods, Namespace, $"agent-{number}", unready, default, "status");
            await UntilReadyAsync(nodes - number - 1);
        });

        Report(program, $"{nodes:N0} nodes", "an agent becomes unready", cost, bytesMax: 256 * KiB);

        Task UntilReadyAsync(int ready)
        {
            string expected = $"{ready} of {nodes} agents are ready";
            string? message = null;
            return _site.UntilAsync(
                expected,
                async () =>
                {
                    ConsulCluster? cluster = await api.GetAsync(ConsulCluster.Resource, Namespace, "consul", default);
                    message = cluster!.Status!.Conditions!.Single(static condition => condition.Type == "AgentsReady").Message;
                    return message.StartsWith(expected, StringComparison.Ordinal);
                },
                () => $"[{message}]");
        }
    }

    /// <summary>One test has both, because the Services take long to create. The bytes are those to Kubernetes and to Consul.</summary>
    [Fact]
    public async Task Service_sync_and_a_registrator_follow_5000_Services()
    {
        KubeApiServer kubernetes = _site.Own(await KubeApiServer.StartAsync());
        using KubeApi api = KubeApi.Connect("test", kubernetes.Kubeconfig, TimeProvider.System);
        await _site.StartServerAsync(LargeServerMebibytes);
        await SizeSite.ForEachAsync(
            Services,
            async number =>
            {
                await api.CreateAsync(KubeResources.Services, KubeService(SizeSite.ServiceName(number), number), default);
                await api.CreateAsync(KubeResources.EndpointSlices, SliceOf(number, isFirstReady: true), default);
            },
            KubeWorkers);

        await MeasureRegistratorAsync(kubernetes, api);
        await MeasureSyncAsync(kubernetes, api);
    }

    private static JsonObject Json(string text) => JsonNode.Parse(text)!.AsObject();

    /// <summary>Nothing connects to these addresses. They repeat after 125,000.</summary>
    private static string PodAddress(int number) => $"198.{18 + (number / 62_500 % 2)}.{number / 250 % 250}.{(number % 250) + 1}";

    /// <param name="selected">The number of the service whose pods it selects.</param>
    private static V1Service KubeService(string name, int selected) => KubeJson.Deserialize<V1Service>($$"""
        {"metadata": {"name": "{{name}}", "namespace": "{{Applications}}", "labels": {"app": "{{SizeSite.ServiceName(selected)}}"} },
         "spec": {"selector": {"app": "{{SizeSite.ServiceName(selected)}}"}, "ports": [{"name": "http", "port": 80, "targetPort": 8080}]} }
        """);

    private static V1EndpointSlice SliceOf(int number, bool isFirstReady) => new()
    {
        Metadata = new()
        {
            Name = SizeSite.ServiceName(number),
            NamespaceProperty = Applications,
            Labels = new Dictionary<string, string> { ["kubernetes.io/service-name"] = SizeSite.ServiceName(number) },
        },
        AddressType = "IPv4",
        Ports = [new() { Name = "http", Port = 8080 }],
        Endpoints =
        [
            .. Enumerable.Range(0, EndpointsPerService).Select(copy => new V1Endpoint
            {
                Addresses = [PodAddress((number * EndpointsPerService) + copy)],
                Conditions = new() { Ready = copy > 0 || isFirstReady },
                NodeName = $"node-{number + copy}",
                TargetRef = new() { Kind = "Pod", NamespaceProperty = Applications, Name = $"{SizeSite.ServiceName(number)}-{copy}" },
            }),
        ],
    };

    /// <summary>Has what the registrator reads of the webhook's work.</summary>
    private static V1Pod InjectedPod(int number, string node, MeshIdentities mesh) => new()
    {
        Metadata = new()
        {
            Name = SizeSite.ServiceName(number),
            NamespaceProperty = Applications,
            Labels = new Dictionary<string, string> { ["app"] = SizeSite.ServiceName(number) },
            Annotations = new Dictionary<string, string>
            {
                [MeshAnnotations.Status] = MeshAnnotations.Injected,
                [MeshAnnotations.Cluster] = mesh.Cluster,
                [MeshAnnotations.Prefix + MeshPod.TransparentAnnotation] = "enabled",
            },
        },
        Spec = new()
        {
            NodeName = node,
            ServiceAccountName = SizeSite.ServiceName(number),
            Containers =
            [
                new() { Name = "app", Image = "app", Ports = [new() { ContainerPort = 8080 }] },
                new() { Name = MeshPod.ProxyContainer, Image = "consul" },
            ],
        },
    };

    /// <summary>Does the work of the DaemonSet's controller.</summary>
    private static async Task RunAgentPodsAsync(KubeApi api, V1DaemonSet agents, int nodes)
    {
        string template = KubeJson.Serialize(agents.Spec.Template);
        await SizeSite.ForEachAsync(
            nodes,
            number =>
            {
                V1Pod pod = KubeJson.Deserialize<V1Pod>(template);
                pod.Metadata.Name = $"agent-{number}";
                pod.Metadata.NamespaceProperty = agents.Metadata.NamespaceProperty;
                pod.Metadata.Labels["controller-revision-hash"] = "first";
                pod.Spec.NodeName = $"node-{number}";
                return ScaleInstallation.RunPodAsync(api, pod, PodAddress(number));
            },
            KubeWorkers);
        JsonObject status = Json($$"""
            {"status": {"observedGeneration": {{agents.Metadata.Generation}}, "desiredNumberScheduled": {{nodes}},
              "currentNumberScheduled": {{nodes}}, "updatedNumberScheduled": {{nodes}}, "numberReady": {{nodes}} } }
            """);
        await api.MergeAsync(KubeResources.DaemonSets, agents.Metadata.NamespaceProperty, agents.Metadata.Name, status, default, "status");
    }

    private async Task MeasureSyncAsync(KubeApiServer kubernetes, KubeApi api)
    {
        (CountingRelay toKubernetes, string kubeconfig) = Relayed(kubernetes.Kubeconfig);
        CountingRelay toConsul = _site.Own(new CountingRelay(_site.Server.HttpPort));
        string[] command = [TestedProgram.Registrator, "sync", "-kubeconfig=" + kubeconfig];
        LimitedProgram sync = _site.Start("service sync", SyncMebibytes, command, toConsul.Address);
        int instances = Services * EndpointsPerService;
        for (int tenths = 1; tenths <= 10; tenths++)
        {
            await _site.UntilAsync($"{tenths} tenths are synced", async () => await CountInstancesAsync() >= instances / 10 * tenths);
        }

        await _site.UntilAsync("all endpoints are in the catalog", async () => await CountChecksAsync("passing") == instances);

        Cost cost = await MeasureAsync(sync, () => toKubernetes.Bytes + toConsul.Bytes, async number =>
        {
            await api.ReplaceAsync(KubeResources.EndpointSlices, SliceOf(number, isFirstReady: false), default);
            await _site.UntilAsync("the endpoint is critical", async () => await CountChecksAsync("critical") == number + 1);
        });

        // Only the periodic read of all instances, which takes the most memory, brings this one back.
        JsonElement critical = (await _site.Server.Http.GetFromJsonAsync<JsonElement[]>("/v1/health/state/critical"))!.First(IsSynced);
        var removal = new { Node = "k8s-sync", ServiceID = critical.GetProperty("ServiceID") };
        await _site.Server.PutAsync("catalog/deregister", JsonSerializer.Serialize(removal));
        await _site.UntilAsync("a deleted instance returns", async () => await CountChecksAsync("critical") == Changes);

        Report(sync, $"{Services:N0} Services, {instances:N0} endpoints", "an endpoint becomes unready", cost, bytesMax: 64 * KiB);

        static bool IsSynced(JsonElement check) => check.GetProperty("Node").ValueEquals("k8s-sync");

        async Task<int> CountChecksAsync(string status) =>
            await _site.Server.Http.GetFromJsonAsAsyncEnumerable<JsonElement>("/v1/health/state/" + status).CountAsync(IsSynced);

        // It is cheap enough to poll, and also counts the few instances of other nodes.
        async Task<int> CountInstancesAsync() =>
            (int)(await _site.Server.Http.GetFromJsonAsync<JsonNode>("/v1/operator/usage"))!["Usage"]!["dc1"]!["ServiceInstances"]!;
    }

    /// <summary>A registrator reads all services and checks of its agent in each pass, so the bound follows the pods of one node.</summary>
    private async Task MeasureRegistratorAsync(KubeApiServer kubernetes, KubeApi api)
    {
        const string Neighbour = "neighbour";
        const int UnrelatedServices = 20;
        const int PassBytesMax = PodsPerNode * 8 * KiB;
        var mesh = new MeshIdentities("consul/consul", Applications, Grants: [], HasAcls: true);
        await SizeSite.ForEachAsync(2 * PodsPerNode, RunPodAsync, KubeWorkers);
        await _site.StartAgentAsync(_restartVariables);
        AgentProcess neighbour = await _site.StartNeighbourAsync(Neighbour, _restartVariables);
        (CountingRelay toKubernetes, string kubeconfig) = Relayed(kubernetes.Kubeconfig);
        CountingRelay toConsul = _site.Own(new CountingRelay(_site.Agent.HttpPort));
        string[] flags = ["-kubeconfig=" + kubeconfig, "-node=" + ScaleInstallation.Node, "-mesh=" + mesh.ToJson()];
        string[] command = ["env", .. _restartVariables, TestedProgram.Registrator, "pods", .. flags];
        LimitedProgram registrator = _site.Start("registrator", RegistratorMebibytes, command, toConsul.Address);
        await UntilFrontendsAsync("agent/services", PodsPerNode);
        string scenario = $"{PodsPerNode} pods, {Services:N0} Services";

        Cost related = await MeasureAsync(registrator, CountBytes, async number =>
        {
            await api.CreateAsync(KubeResources.Services, KubeService($"second-{number}", selected: number), default);
            await UntilFrontendsAsync("agent/services", PodsPerNode + number + 1);
        });
        Report(registrator, scenario, "a new Service for one pod", related, PassBytesMax);

        // The bound is below the bytes of one pass.
        Cost unrelated = await MeasureAsync(registrator, CountBytes, AddUnrelatedAsync);
        Report(registrator, scenario, $"{UnrelatedServices} new Services for other nodes", unrelated, UnrelatedServices * 4 * KiB);

        // Only the bytes from Kubernetes count. At the whole size, another list of the Services would exceed the bound.
        var before = new Cost(registrator.ProcessorTime, toKubernetes.Bytes);
        await neighbour.SignalAsync("TERM");
        await UntilFrontendsAsync("catalog/node/" + Neighbour, PodsPerNode);
        var standIn = new Cost(registrator.ProcessorTime - before.Processor, toKubernetes.Bytes - before.Bytes);
        Report(registrator, scenario, $"it stands in for a node with {PodsPerNode} pods", standIn, PassBytesMax);

        long CountBytes() => toKubernetes.Bytes + toConsul.Bytes;

        Task RunPodAsync(int number) => ScaleInstallation.RunPodAsync(
            api, InjectedPod(number, number < PodsPerNode ? ScaleInstallation.Node : Neighbour, mesh), PodAddress(number));

        async Task AddUnrelatedAsync(int change)
        {
            long bytes = toKubernetes.Bytes;
            for (int number = 0; number < UnrelatedServices; number++)
            {
                await api.CreateAsync(KubeResources.Services, KubeService($"other-{change}-{number}", selected: Services - 1), default);
            }

            await _site.UntilAsync("the registrator is told of the Services", () => toKubernetes.Bytes > bytes);
        }

        Task UntilFrontendsAsync(string path, int count) => _site.UntilAsync(
            $"{path} has {count} pods behind Services",
            async () => (await _site.Agent.Http.GetStringAsync("/v1/" + path)).AsSpan().Count("\"virtual:") == count);
    }

    /// <returns>A relay to the API server, and the path of a copy of the kubeconfig that leads through it.</returns>
    private (CountingRelay Relay, string Kubeconfig) Relayed(string kubeconfig)
    {
        var server = new Uri(KubernetesClientConfiguration.BuildConfigFromConfigFile(kubeconfig).Host);
        CountingRelay relay = _site.Own(new CountingRelay(server.Port));
        string copy = $"{kubeconfig}-{Guid.NewGuid():N}";
        File.WriteAllText(copy, File.ReadAllText(kubeconfig).Replace(server.Authority, relay.Address, StringComparison.Ordinal));
        return (relay, copy);
    }
}
