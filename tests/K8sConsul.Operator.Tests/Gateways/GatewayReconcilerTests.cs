using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Gateways;

[CiTier]
public sealed class GatewayReconcilerTests
{
    private const string AllKinds = """
        gateways: {
          mesh: {replicas: 2},
          terminating: [{name: egress, volumes: [{name: billing.ca}]}],
          ingress: [{name: door, service: {type: NodePort, externalTrafficPolicy: Local, ports: [{port: 80}]}}]}
        """;

    private static readonly string[] Deployments = ["consul-door", "consul-egress", "consul-mesh-gateway"];

    [Fact]
    public async Task Gateways_are_created_reported_and_removed()
    {
        using TestCluster cluster = await RunningAsync();
        string[] before = await ObjectsAsync(cluster);
        await cluster.ChangeAndSettleAsync(AllKinds);

        Assert.Equal(Deployments, await cluster.NamesAsync(KubeResources.Deployments));
        Assert.Equal(["consul-mesh-gateway"], await cluster.NamesAsync(KubeResources.PodDisruptionBudgets));
        V1ServiceSpec front = (await cluster.GetAsync(KubeResources.Services, "consul-mesh-gateway")).Spec;
        Assert.Equal(("LoadBalancer", 443, "8443"), (front.Type, front.Ports[0].Port, front.Ports[0].TargetPort.Value));
        Assert.Equal("Local", (await cluster.GetAsync(KubeResources.Services, "consul-door")).Spec.ExternalTrafficPolicy);
        Assert.Equal("PodsNotReady", cluster.Condition("GatewaysReady").Reason);
        await AssertPodsAreAdmittedAndRegisteredAsync(cluster);

        await MakeAvailableAsync(cluster);
        Assert.Equal("NoWanAddress", cluster.Condition("GatewaysReady").Reason);
        await cluster.PatchAsync(
            KubeResources.Services, "consul-mesh-gateway", "status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}", "status");
        await cluster.ReconcileAsync();
        Assert.Equal("True", cluster.Condition("GatewaysReady").Status);

        // The name goes to a gateway of another kind, whose Deployment has another selector.
        await cluster.ChangeAndSettleAsync("gateways: {mesh: null, terminating: [{name: door}], ingress: null}");
        Assert.Equal(["consul-door"], await cluster.NamesAsync(KubeResources.Deployments));
        Assert.Null(await cluster.FindAsync(KubeResources.Services, "consul-door"));

        await cluster.ChangeAndSettleAsync("gateways: null");
        Assert.Equal("Off", cluster.Condition("GatewaysReady").Reason);
        Assert.Equal(before, await ObjectsAsync(cluster));
    }

    [Fact]
    public async Task An_old_image_gets_no_gateway_until_it_is_replaced()
    {
        using TestCluster cluster = await RunningAsync();
        cluster.Consul.ServersWithoutRelease.Add("consul-server-0");
        await cluster.ChangeAndSettleAsync(AllKinds);

        await cluster.AssertReportsAsync("ImageTooOld", "spec.gateways");
        Assert.Equal("ImageTooOld", cluster.Condition("GatewaysReady").Reason);
        Assert.Empty(await cluster.NamesAsync(KubeResources.Deployments));

        cluster.Consul.ServersWithoutRelease.Clear();
        await cluster.ReconcileAsync();
        Assert.Equal(Deployments, await cluster.NamesAsync(KubeResources.Deployments));

        // No server has shown yet what this image is.
        await cluster.ChangeAsync("image: " + SimulatedNodes.BrokenImage);
        await cluster.RunAsync(3);
        Assert.All(
            await cluster.ListAsync(KubeResources.Deployments),
            one => Assert.Equal("k8s-consul", one.Spec.Template.Spec.Containers[0].Image));
    }

    [Fact]
    public async Task Objects_of_others_are_neither_changed_nor_removed()
    {
        using TestCluster cluster = await RunningAsync();
        await cluster.CreateAsync(KubeResources.Services, "{metadata: {name: consul-door}, spec: {ports: [{port: 7}]}}");
        await cluster.ChangeAsync("gateways: {ingress: [{name: door}, {name: dns}, {name: side}]}");
        await cluster.RunAsync(2);

        await cluster.AssertReportsAsync("NameConflict", "consul-door");
        await cluster.AssertWarnsAsync("InvalidSpec", "\"dns\"");
        Assert.NotNull(await cluster.FindAsync(KubeResources.Services, "consul-side"));

        await cluster.ChangeAndSettleAsync("gateways: null");
        Assert.Empty(await cluster.NamesAsync(KubeResources.Deployments));
        Assert.Equal(7, (await cluster.GetAsync(KubeResources.Services, "consul-door")).Spec.Ports[0].Port);
        Assert.Equal(53, (await cluster.GetAsync(KubeResources.Services, "consul-dns")).Spec.Ports[0].Port);
    }

    [Fact]
    public async Task Without_a_mesh_gateways_are_refused_and_peers_get_their_Service()
    {
        using TestCluster cluster = await TestCluster.RunningAsync(
            "servers: {replicas: 1}, gateways: {mesh: {}}, peering: {enabled: true, expose: NodePort, annotations: {a: b}}");

        await cluster.AssertReportsAsync("InvalidSpec", "needs spec.mesh.enabled");
        await cluster.AssertWarnsAsync("ApiExposed", "peering.expose");
        V1Service peering = await cluster.GetAsync(KubeResources.Services, "consul-peering");
        Assert.Equal(("NodePort", 8500, "b"), (peering.Spec.Type, peering.Spec.Ports[0].Port, peering.GetAnnotation("a")));

        await cluster.ChangeAndSettleAsync("peering: {enabled: false}");
        Assert.Null(await cluster.FindAsync(KubeResources.Services, "consul-peering"));
    }

    /// <summary>The mesh covers no namespace, so that the tests beside this one get no webhook.</summary>
    private static async Task<TestCluster> RunningAsync()
    {
        TestCluster cluster = await TestCluster.CreateAsync("servers: {replicas: 1}, mesh: {enabled: true, namespaces: []}");
        cluster.RestartOperator(platform: new Platform { Webhook = new WebhookEndpoint("webhook") });
        await cluster.SettleAsync();
        return cluster;
    }

    /// <summary>Each pod meets the restricted Pod Security standard, and the registrators accept it as its gateway.</summary>
    private static async Task AssertPodsAreAdmittedAndRegisteredAsync(TestCluster cluster)
    {
        await cluster.Server.KubectlAsync("label", "namespace", cluster.Namespace, "pod-security.kubernetes.io/enforce=restricted");
        V1DaemonSet agents = await cluster.GetAsync(KubeResources.DaemonSets, "consul-client");
        var identities = MeshIdentities.Parse(agents.Spec.Template.Metadata.Annotations[MeshObjects.IdentitiesAnnotation]);
        List<string> gateways = [];
        foreach (V1Deployment deployment in await cluster.ListAsync(KubeResources.Deployments))
        {
            V1PodTemplateSpec template = deployment.Spec.Template;
            V1ObjectMeta metadata = template.Metadata with { Name = "p", NamespaceProperty = cluster.Namespace };
            var pod = new V1Pod { Metadata = metadata, Spec = template.Spec };
            pod = await cluster.Api.ApplyAsync(KubeResources.Pods, pod, default, dryRun: true);
            MeshPod mesh = MeshPod.Read(pod, new MeshAnnotations(pod), identities);
            gateways.Add($"{mesh.GatewayKind} {mesh.Services[0].Name} {pod.Spec.Containers[0].VolumeMounts[^1].MountPath}");
        }

        string[] expected =
        [
            "ingress-gateway door /consul/connect-inject", "terminating-gateway egress /consul/userconfig/billing.ca",
            "mesh-gateway mesh-gateway /consul/connect-inject",
        ];
        Assert.Equal(expected, gateways);
    }

    private static async Task MakeAvailableAsync(TestCluster cluster)
    {
        foreach (V1Deployment deployment in await cluster.ListAsync(KubeResources.Deployments))
        {
            int? count = deployment.Spec.Replicas;
            string counts = $"replicas: {count}, updatedReplicas: {count}, readyReplicas: {count}, availableReplicas: {count}";
            string status = $"status: {{observedGeneration: {deployment.Generation()}, {counts}}}";
            await cluster.PatchAsync(KubeResources.Deployments, deployment.Name(), status, "status");
        }

        await cluster.ReconcileAsync();
    }

    private static async Task<string[]> ObjectsAsync(TestCluster cluster) =>
    [
        .. await cluster.NamesAsync(KubeResources.Deployments), .. await cluster.NamesAsync(KubeResources.Services),
        .. await cluster.NamesAsync(KubeResources.ServiceAccounts), .. await cluster.NamesAsync(KubeResources.PodDisruptionBudgets),
    ];
}
