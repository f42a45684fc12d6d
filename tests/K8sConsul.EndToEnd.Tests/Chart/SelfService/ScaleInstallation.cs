using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Chart.Tests.SelfService;

/// <summary>The operator, a registrator and a Consul server with ACLs as processes, with an API server of their own.</summary>
/// <remarks>There is no kubelet and no controller manager, so this class writes what those would.</remarks>
internal sealed partial class ScaleInstallation : IAsyncDisposable
{
    public const string Node = "node";
    public const string Namespace = "consul";

    private const string ServerName = "consul-server-0";

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-scale-").FullName;
    private readonly string _token = Guid.NewGuid().ToString();
    private readonly Stack<IAsyncDisposable> _started = new();
    private KubeApiServer _server = null!;

    public KubeApiServer Server => _server;

    public KubeApi Api { get; private set; } = null!;

    public AgentProcess Consul { get; private set; } = null!;

    public MeasuredProgram Operator { get; private set; } = null!;

    public MeasuredProgram Registrator { get; private set; } = null!;

    [GeneratedRegex(
        """^apiserver_request_total\{.*,resource="(?<resource>\w+)".*,verb="(?<verb>\w+)".*\} (?<count>\d+)$""",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex RequestCounter { get; }

    public async Task StartAsync()
    {
        _server = Started(await KubeApiServer.StartAsync());
        Api = KubeApi.Connect("test", _server.Kubeconfig, TimeProvider.System);
        await StartConsulAsync();
        await InstallAsync();
        Operator = Started(await MeasuredProgram.StartAsync(_server, Namespace, "consul-operator", kubeconfig => new ProcessStartInfo(
            TestedProgram.Operator, ["--kubeconfig", kubeconfig, "--listen", $"http://127.0.0.1:{Ports.Take()}"])));
        Registrator = Started(await MeasuredProgram.StartAsync(_server, Namespace, "registrator", kubeconfig => new ProcessStartInfo(
            TestedProgram.Registrator, ["pods", "-kubeconfig=" + kubeconfig, "-node=" + Node])
        {
            Environment = { ["CONSUL_HTTP_ADDR"] = Consul.Http.BaseAddress!.Authority, ["CONSUL_HTTP_TOKEN"] = _token },
        }));
        await RunServerPodAsync();

        ConsulClusterStatus? status = null;
        await Eventually.TrueAsync(
            "the cluster is ready",
            async () =>
            {
                status = (await Api.GetAsync(ConsulCluster.Resource, Namespace, "consul", default))!.Status;
                return status?.Conditions?.Any(condition => condition is { Type: "Ready", Status: "True" }) == true;
            },
            () => $"{status?.Message}\n{Operator.Log}");
    }

    /// <summary>Creates a pod, by default on <see cref="Node"/>, and gives it the status of one that is ready.</summary>
    public static async Task RunPodAsync(KubeApi api, V1Pod pod, string address)
    {
        pod.Spec.NodeName ??= Node;
        pod = await api.CreateAsync(KubeResources.Pods, pod, default);
        pod.Status = new V1PodStatus
        {
            Phase = "Running",
            PodIP = address,
            Conditions = [new() { Type = "Ready", Status = "True" }, new() { Type = "ContainersReady", Status = "True" }],
            ContainerStatuses =
            [
                .. pod.Spec.Containers.Select(container => new V1ContainerStatus
                {
                    Name = container.Name, Image = container.Image, ImageID = "", Ready = true, State = new() { Running = new() },
                }),
            ],
        };
        await api.ReplaceAsync(KubeResources.Pods, pod, default, "status");
    }

    /// <returns>How many requests the API server has completed, by verb and resource.</returns>
    public async Task<Dictionary<string, int>> CountRequestsAsync() => RequestCounter
        .Matches(await _server.KubectlAsync("get", "--raw", "/metrics"))
        .GroupBy(match => $"{match.Groups["verb"]} {match.Groups["resource"]}", StringComparer.Ordinal)
        .ToDictionary(kind => kind.Key, kind => kind.Sum(match => int.Parse(match.Groups["count"].Value, CultureInfo.InvariantCulture)));

    public async ValueTask DisposeAsync()
    {
        Api?.Dispose();
        while (_started.TryPop(out IAsyncDisposable? part))
        {
            await part.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    private T Started<T>(T part)
        where T : IAsyncDisposable
    {
        _started.Push(part);
        return part;
    }

    private Task StartConsulAsync()
    {
        // The operator expects port 8500 at a pod's address.
        Consul = Started(AgentProcess.At(Loopback.TakeAddress(), TestedProgram.Find(), ServerName, _folder,
        [
            "-server", "-bootstrap",
            $$"""-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{_token}}" agent = "{{_token}}" } }""",
        ]));
        Consul.Http.DefaultRequestHeaders.Add("X-Consul-Token", _token);
        return Consul.StartWithLeaderAsync();
    }

    private async Task InstallAsync()
    {
        await _server.KubectlAsync("create", "namespace", Namespace);
        Charts.Deploy(_server, Namespace);
        await _server.ApplyAsync(Namespace, $$"""
            {apiVersion: v1, kind: Secret, metadata: {name: management}, stringData: {token: "{{_token}}"} }
            ---
            {apiVersion: v1, kind: ServiceAccount, metadata: {name: registrator} }
            ---
            apiVersion: rbac.authorization.k8s.io/v1
            kind: ClusterRoleBinding
            metadata: {name: registrator}
            roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
            subjects: [{kind: ServiceAccount, namespace: {{Namespace}}, name: registrator}]
            ---
            apiVersion: k8sconsul.io/v1alpha1
            kind: ConsulCluster
            metadata: {name: consul}
            spec:
              servers: {replicas: 1}
              agents: {enabled: false}
              gossip: {encryption: false}
              acl: {enabled: true, secretName: management, secretKey: token}
              access:
                - {namespaces: ["team-*"], read: {services: ["*"]}, write: {keyPrefixes: [$NAMESPACE/], queries: [$NAMESPACE-*]} }
            """);
    }

    private async Task RunServerPodAsync()
    {
        V1StatefulSet servers = await Eventually.GetAsync(
            "the StatefulSet exists", () => Api.GetAsync(KubeResources.StatefulSets, Namespace, "consul-server", default), () => Operator.Log);
        V1PersistentVolumeClaim claim = servers.Spec.VolumeClaimTemplates.Single();
        claim.Metadata = new() { Name = "data-" + ServerName, NamespaceProperty = Namespace, Labels = servers.Spec.Selector.MatchLabels };
        claim.Spec.VolumeName = "volume";
        await Api.CreateAsync(KubeResources.PersistentVolumeClaims, claim, default);

        var pod = new V1Pod { Metadata = servers.Spec.Template.Metadata, Spec = servers.Spec.Template.Spec };
        pod.Metadata.Name = ServerName;
        pod.Metadata.NamespaceProperty = Namespace;
        pod.Spec.Volumes.Add(new V1Volume { Name = "data", PersistentVolumeClaim = new() { ClaimName = claim.Metadata.Name } });
        await RunPodAsync(Api, pod, Consul.Address);
        var ready = new JsonObject
        {
            ["status"] = new JsonObject { ["replicas"] = 1, ["readyReplicas"] = 1, ["observedGeneration"] = servers.Metadata.Generation },
        };
        await Api.MergeAsync(KubeResources.StatefulSets, Namespace, servers.Metadata.Name, ready, default, "status");
    }
}
