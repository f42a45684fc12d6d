using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.GatewayApi.Core;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;
using K8sConsul.Operator.Tests.Reconciliation;
using K8sConsul.Registrator.Pods;
using K8sConsul.Registrator.Sync;
using K8sConsul.Registrator.Sync.ToConsul;

namespace K8sConsul.Operator.Tests;

/// <summary>The memory of each cache that grows with the cluster, measured with fewer objects and scaled to Kubernetes's limits.</summary>
public sealed class FootprintTests
{
    private const int Nodes = 5_000;
    private const int Services = 5_000;
    private const int Replicas = 30;

    private static readonly DateTime _now = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);
    private static readonly ClusterLayout _layout =
        new(new ConsulCluster { Metadata = new() { Name = "consul", NamespaceProperty = "default", Uid = "u" } }, "consul");

    private static readonly V1PodTemplateSpec _template = AgentObjects.DaemonSet(_layout, "image", existing: null).Typed.Spec.Template;

    [Theory]
    [InlineData(true, 10)]
    [InlineData(false, 24)]
    public void The_operator_keeps_little_of_an_agent(bool isReady, int mebibytesMax) =>
        AssertTakes(mebibytesMax, Nodes, count => Cache(count, number => AgentPodProjection.Of(Decoded(Agent(number, isReady)))));

    [Fact]
    public void The_status_stays_small_while_all_agents_crash()
    {
        var agents = new V1DaemonSet { Metadata = new(), Spec = new(), Status = new() { DesiredNumberScheduled = Nodes } };
        V1Pod[] pods = [.. Enumerable.Range(0, Nodes).Select(static number => Agent(number, isReady: false))];
        var state = new ClusterState { Layout = _layout, Now = _now, Agents = agents, AgentPods = pods };
        ObservedAgents observed = AgentObservation.Of(agents, state) with { UnavailableNodes = [.. pods.Select(NodeOf)] };

        ConsulClusterStatus status = StatusWriter.Of(new ReconcileContext(state.With(RolloutPlan.Next(1, observed)), "image"));

        Assert.Equal(AgentRollout.UnavailableNodesMax, status.UnavailableNodes!.Count);
        Assert.InRange(KubeJson.Serialize(status).Length, 0, 16 * 1024);

        static string NodeOf(V1Pod pod) => pod.Spec.NodeName;
    }

    [Fact]
    public void The_Gateway_API_keeps_little_of_a_pod() =>
        AssertTakes(80, Services * Replicas, count => Cache(count, number => new BackendPod(Decoded(MeshPodOf(number)))), measured: 6_000);

    [Fact]
    public void A_registrator_keeps_little_of_a_Service() =>
        AssertTakes(12, Services, count => Cache(count, number => NamespaceObjects.Reduce(Decoded(Service(number)))));

    [Fact]
    public void Service_sync_and_the_Gateway_API_keep_little_of_Services_and_their_endpoints() => AssertTakes(
        48,
        Services,
        count => (
            Cache(count, number => Projections.Trimmed(Decoded(Service(number)))),
            Cache(count, number => SyncResources.Reduce(Decoded(Slice(number))))));

    [Fact]
    public void Service_sync_keeps_little_of_the_catalog() => AssertTakes(36, Services, count =>
    {
        var settings = new SyncSettings { Owner = "me" };
        var known = new KnownCatalog(new(StringComparer.Ordinal), settings.Owner);
        for (int number = 0; number < count; number++)
        {
            V1Service service = Service(number);
            var instances = new ServiceInstances(service, settings, Assert.Fail);
            CatalogPlan plan = known.Plan(ObjectKey.Of(service), instances.Translate(new KubeState([Slice(number)], [], [])));
            Assert.Equal(Replicas, plan.Register.Count);
        }

        return known;
    });

    private static void AssertTakes(int mebibytesMax, int objects, Func<int, object> build, int measured = 500)
    {
        // What all caches share, such as constants, does not count.
        ObjectGraph shared = ObjectGraph.Empty.With([build(1)]);
        double each = shared.With([build(measured)]).AddedBytes / (double)measured;

        double mebibytes = each * objects / (1024 * 1024);
        TestContext.Current.TestOutputHelper!.WriteLine($"{each:0} bytes each, and {mebibytes:0.0} MiB for {objects}");
        Assert.InRange(mebibytes, mebibytesMax / 2.0, mebibytesMax);
    }

    private static ObjectCache<T> Cache<T>(int count, Func<int, T> create)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var cache = new ObjectCache<T>();
        cache.Replace(Enumerable.Range(0, count).Select(create));
        return cache;
    }

    /// <summary>Like an object from the API server, it shares no string with another.</summary>
    private static T Decoded<T>(T entity) => KubeJson.Deserialize<T>(KubeJson.Serialize(entity!));

    private static V1ObjectMeta Metadata(string name, string inNamespace) => new()
    {
        Name = name, NamespaceProperty = inNamespace, Uid = $"{Guid.NewGuid()}", ResourceVersion = "123456789", CreationTimestamp = _now,
    };

    private static string NodeName(int number) => $"ip-10-0-{number / 250}-{number % 250}.eu-central-1.compute.internal";

    private static string Address(int number) => $"10.{100 + (number >> 16)}.{(number >> 8) & 255}.{number & 255}";

    private static string ServiceName(int number) => $"checkout-backend-{number}";

    private static string NamespaceName(int service) => $"team-payments-{service / 10}";

    private static string PodName(int number) => $"{ServiceName(number / Replicas)}-7d4b9c8f6d-{number:00000}";

    private static V1Pod Agent(int number, bool isReady)
    {
        string log = string.Join('\n', Enumerable.Repeat(new string('x', 200), 10));
        var crash = new V1ContainerStateTerminated { ExitCode = 1, Reason = "Error", Message = log };
        V1ObjectMeta metadata = Metadata($"consul-client-{number:00000}", "default");
        metadata.Labels = _template.Metadata.Labels;
        metadata.Annotations = _template.Metadata.Annotations;
        string[] conditions = ["PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"];
        return new V1Pod
        {
            Metadata = metadata,
            Spec = _template.Spec with { NodeName = NodeName(number) },
            Status = new V1PodStatus
            {
                Phase = "Running",
                PodIP = Address(number),
                Conditions = [.. conditions.Select(type => new V1PodCondition { Type = type, Status = isReady ? "True" : "False" })],
                ContainerStatuses =
                [
                    .. _template.Spec.Containers.Select(container => new V1ContainerStatus
                    {
                        Name = container.Name,
                        State = isReady ? new() { Running = new() } : new() { Waiting = new() { Reason = "CrashLoopBackOff" } },
                        LastState = isReady ? null : new() { Terminated = crash },
                    }),
                ],
            },
        };
    }

    private static V1Pod MeshPodOf(int number)
    {
        int service = number / Replicas;
        var pod = new V1Pod
        {
            Metadata = Metadata(PodName(number), NamespaceName(service)),
            Spec = new() { ServiceAccountName = ServiceName(service), Containers = [new() { Name = MeshPod.ProxyContainer }] },
            Status = new() { Phase = "Running", PodIPs = [new() { Ip = Address(number) }] },
        };
        pod.SetAnnotation(MeshAnnotations.Status, MeshAnnotations.Injected);
        pod.SetAnnotation(MeshAnnotations.Cluster, "default/consul");
        pod.SetAnnotation(MeshAnnotations.Prefix + MeshPod.ServiceAnnotation, ServiceName(service));
        return pod;
    }

    private static V1Service Service(int number)
    {
        V1Service service = Yaml.To<V1Service>($$"""
            spec:
              type: ClusterIP
              clusterIP: {{Address(number)}}
              clusterIPs: [{{Address(number)}}]
              ipFamilies: [IPv4]
              ipFamilyPolicy: SingleStack
              internalTrafficPolicy: Cluster
              sessionAffinity: None
              selector: {app.kubernetes.io/name: checkout, app.kubernetes.io/instance: {{ServiceName(number)}} }
              ports: [{name: http, port: 80, protocol: TCP, targetPort: http}, {name: metrics, port: 90, protocol: TCP, targetPort: 9090}]
            """);
        service.Metadata = Metadata(ServiceName(number), NamespaceName(number));
        service.Metadata.Labels = service.Spec.Selector;
        service.SetAnnotation("meta.helm.sh/release-name", ServiceName(number));
        service.SetAnnotation("kubectl.kubernetes.io/last-applied-configuration", KubeJson.Serialize(service));
        return service;
    }

    private static V1EndpointSlice Slice(int service)
    {
        var slice = new V1EndpointSlice
        {
            Metadata = Metadata(ServiceName(service) + "-x7k2p", NamespaceName(service)),
            AddressType = "IPv4",
            Ports = [new() { Name = "http", Port = 8080, Protocol = "TCP" }, new() { Name = "metrics", Port = 9090, Protocol = "TCP" }],
            Endpoints = [.. Enumerable.Range(service * Replicas, Replicas).Select(Endpoint)],
        };
        slice.SetLabel(SyncResources.ServiceNameLabel, ServiceName(service));
        return slice;

        V1Endpoint Endpoint(int number) => new()
        {
            Addresses = [Address(number)],
            Conditions = new() { Ready = true, Serving = true, Terminating = false },
            NodeName = NodeName(number % Nodes),
            Zone = "eu-central-1a",
            TargetRef = new() { Kind = "Pod", NamespaceProperty = NamespaceName(service), Name = PodName(number), Uid = $"{Guid.Empty}" },
        };
    }
}
