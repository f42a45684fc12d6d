using System.Net;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>A real API server calls the webhook.</summary>
[Tier(Tier.Ci)]
public sealed class WebhookTests : NamespaceTest
{
    private const string Asks = MeshAnnotations.Inject + ": 'true'";
    private const string Transparent = Asks + ", consul.hashicorp.com/transparent-proxy: 'true'";

    private readonly IPEndPoint _address = new(IPAddress.Loopback, Ports.Take());

    private string Configuration => WebhookConfiguration.NameOf(Namespace);

    [Fact]
    public async Task The_program_injects_pods_until_its_cluster_is_deleted()
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>("spec: {mesh: {enabled: true}, acl: {enabled: true}, tls: {mode: auto}}");
        cluster.Metadata = Named("consul");
        await Api.CreateAsync(ConsulCluster.Resource, cluster, default);
        await using var program = new BackgroundProcess(Path.Combine(AppContext.BaseDirectory, OperatorRun.Name),
        [
            "--kubeconfig", await NamespacedKubeconfigAsync(), "--watch-namespaces=" + Namespace,
            $"--listen=http://127.0.0.1:{Ports.Take()}", $"--webhook-address={_address}",
        ]);
        await program.WaitUntilAsync("the status asks for RBAC", () => ReportsAsync("WebhookForbidden"));
        await GrantConfigurationAsync();
        await program.WaitUntilAsync("the webhook is registered", () => ReportsAsync("WaitingForServers"));
        await program.WaitUntilAsync("it is called", async () => MeshPod.ClusterOf(await AdmitAsync(Asks)) is not null);

        V1Pod redirected = await AdmitAsync(Transparent);
        Assert.Equal("20300", redirected.Spec.Containers[0].ReadinessProbe.HttpGet.Port.Value);
        string bundle = redirected.Spec.Volumes[0].Projected.Sources[1].ConfigMap.Name;
        Assert.Contains("BEGIN CERTIFICATE", (await GetAsync(KubeResources.ConfigMaps, bundle)).Data["ca.crt"]);
        Assert.Contains("spec.mesh.identities", await RefusalAsync(Asks + ", SERVICE_NAME: web"));

        await PatchAsync(
            KubeResources.Namespaces, Namespace, "metadata", """{"labels": {"pod-security.kubernetes.io/enforce": "restricted"}}""");
        await program.WaitUntilAsync("Pod Security applies", async () => (await RefusalAsync(Transparent)).Contains("NET_ADMIN"));
        V1Pod restricted = await AdmitAsync(Asks + ", consul.hashicorp.com/connect-service-upstreams: 'db:5432'");
        Assert.Equal("Always", Assert.Single(restricted.Spec.InitContainers).RestartPolicy);
        V1Pod old = await AdmitAsync(Asks + ", consul.hashicorp.com/enable-consul-dataplane-as-sidecar: 'false'");
        Assert.Equal(MeshPod.ProxyContainer, old.Spec.Containers[0].Name);
        V1Pod gateway = await AdmitAsync(Asks + ", consul.hashicorp.com/gateway-kind: ingress-gateway", container: MeshPod.ProxyContainer);
        Assert.Equal(("k8s-consul", 80), (Assert.Single(gateway.Spec.Containers).Image, gateway.Spec.Containers[0].Ports[0].ContainerPort));

        await Server.KubectlAsync("-n", Namespace, "delete", "consulcluster/consul");
        Assert.Null(await Api.GetAsync(WebhookConfiguration.Resource, null, Configuration, default));
        Assert.Null(await Api.GetAsync(KubeResources.ConfigMaps, Namespace, bundle, default));
    }

    [Theory]
    [InlineData(28, true)]
    [InlineData(27, false)]
    public async Task A_webhook_that_is_down_blocks_only_pods_of_the_mesh(int minor, bool selectsByAnnotation)
    {
        V1MutatingWebhookConfiguration down = WebhookConfiguration.Of(new(null, _address), Namespace, [Namespace], "", new(minor));
        await Api.ApplyAsync(WebhookConfiguration.Resource, down, default);
        await Eventually.TrueAsync("it is called", async () => (await RefusalAsync("", labels: Asks)).Contains("failed calling webhook"));

        Assert.Equal(selectsByAnnotation, await RefusalAsync(Asks) != "");
        Assert.Empty(await RefusalAsync(""));
        Assert.Empty(await RefusalAsync("a: b", labels: "a: b"));
        Assert.Empty(await RefusalAsync(MeshAnnotations.Inject + ": 'false'"));
    }

    private async Task<bool> ReportsAsync(string reason) =>
        (await GetAsync(ConsulCluster.Resource, "consul"))
            .Status?.Conditions?.Any(it => it.Type == "MeshReady" && it.Reason == reason) == true;

    private Task GrantConfigurationAsync() => Server.ApplyAsync(Namespace, $$"""
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: {{Namespace}} }
        rules:
          - apiGroups: [admissionregistration.k8s.io]
            resources: [mutatingwebhookconfigurations]
            resourceNames: [{{Configuration}}]
            verbs: [create, patch, delete]
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRoleBinding
        metadata: {name: {{Namespace}} }
        roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{Namespace}} }
        subjects: [{kind: ServiceAccount, name: operator, namespace: {{Namespace}} }]
        """);

    private async Task<string> RefusalAsync(string annotations, string labels = "") =>
        (await Record.ExceptionAsync(() => AdmitAsync(annotations, labels)))?.Message ?? "";

    private Task<V1Pod> AdmitAsync(string annotations, string labels = "", string container = "main")
    {
        V1Pod pod = Yaml.To<V1Pod>($$"""
            metadata: {generateName: web-, namespace: {{Namespace}}, annotations: { {{annotations}} }, labels: { {{labels}} } }
            spec:
              serviceAccountName: web
              containers:
                - name: {{container}}
                  image: auto
                  ports: [{containerPort: 80}]
                  readinessProbe: {tcpSocket: {port: 80} }
                  securityContext:
                    {runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]},
                    seccompProfile: {type: RuntimeDefault} }
            """);
        return Api.CreateAsync(KubeResources.Pods, pod, default);
    }
}
