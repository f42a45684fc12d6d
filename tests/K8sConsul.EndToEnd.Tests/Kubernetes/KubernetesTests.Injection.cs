using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What the webhook does to pods, as a real kubelet runs them.</summary>
public sealed partial class KubernetesTests
{
    private const string InProbed = $"kubectl -n {ProbedPods.Namespace}";

    public static TheoryData<string, bool> MeshUpgrades => new()
    {
        { Release.Previous.Commit, false },
        { Release.Previous.Commit, true },
        { Release.BeforeGateways.Commit, false },
        { Release.BeforeGateways.Commit, true },
    };

    [Fact]
    [FullTier(Part.Mesh)]
    [SharesInstallation]
    public async Task Probes_hooks_and_quotas_work_the_same_with_and_without_the_sidecar()
    {
        await StartAsync(
            servers: 1,
            "mesh: {enabled: true, transparentProxy: true}\n  acl: {enabled: true}\n  tls: {mode: auto}\n"
            + "  registrator: {readinessGate: true}");
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        try
        {
            await _cluster.ApplyAsync(ProbedPods.Setup);
            await _cluster.PrintsAsync($"{InProbed} get resourcequota/limits configmap/consul-ca.default", @"limits\.cpu: 0/20");
            await _cluster.ApplyAsync(string.Join(
                "\n---\n",
                ProbedPods.Healthy("plain", isInMesh: false),
                ProbedPods.Healthy("meshed", isInMesh: true),
                ProbedPods.Unhealthy("plain-ill", isInMesh: false),
                ProbedPods.Unhealthy("meshed-ill", isInMesh: true)));
            await _cluster.RunAsync($"{InProbed} wait pod/plain pod/meshed --for=condition=Ready --timeout=120s");
            Assert.Matches(@"^plain +4/4 +Running +0 .*\nmeshed +5/5 +Running +0 ", await _cluster.RunAsync(
                $"{InProbed} get pod/plain pod/meshed --no-headers -o wide | sed s,pod/,,"));
            Assert.Empty(await _cluster.RunAsync(WarningsOf("meshed", "spec.initContainers{consul-dataplane}")));
            await AssertProbedAsync("plain");
            await AssertProbedAsync("meshed");

            string refusal = await _cluster.RunAsync("! helm uninstall k8s-consul 2>&1");
            Assert.Contains("default/consul has a mesh", refusal);
        }
        finally
        {
            await _cluster.RunAsync($"{InProbed} delete pods --all --grace-period=1; kubectl delete namespace {ProbedPods.Namespace}");
            await _cluster.RunAsync("helm rollback k8s-consul 1");
        }
    }

    [Theory]
    [MemberData(nameof(MeshUpgrades))]
    [FullTier(Part.Upgrades)]
    public async Task An_upgrade_fails_no_request_of_the_mesh_and_old_and_new_sidecars_call_each_other(string commit, bool pinsImage)
    {
        var release = new Release(commit);
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.ControlAsync($"load {release.Image}");
        await _cluster.RunAsync($"helm install k8s-consul '{release.Chart}' --set operator.image={release.Image}");
        string pinned = pinsImage ? $"\n  image: {release.Image}" : "";
        await CreateAsync(servers: 1, "mesh: {enabled: true}\n  acl: {enabled: true}\n  tls: {mode: auto}" + pinned);
        await DeployMeshAsync();

        string image = pinsImage ? release.Image : Containers.ImageUnderTest();
        await _cluster.RunAsync(
            $"helm upgrade k8s-consul '{Checkout.File("charts/k8s-consul")}' --reuse-values --wait "
            + $"--set operator.image={Containers.ImageUnderTest()}");
        await _cluster.PrintsAsync(
            "kubectl get pods -l app.kubernetes.io/component=operator -o jsonpath='{.items[*].spec.containers[0].image}'",
            $"^({Containers.ImageUnderTest()} ?)+$");
        await _cluster.PrintsAsync("kubectl get mutatingwebhookconfigurations -o yaml", @"uninstall\.k8sconsul\.io");
        await _cluster.PrintsAsync(
            "kubectl get pods -l k8sconsul.io/cluster -o jsonpath='{.items[*].spec.containers[0].image}'", $"^({image} ?){{4}}$");
        await _cluster.RunAsync("kubectl rollout status daemonset/consul-client --timeout=120s");
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=120s");
        await AssertNoMeshRequestFailedAsync();

        // A pod of this webhook calls the old ones. Then the old caller reaches pods of this webhook, whose probes are forwarded.
        await _cluster.ApplyAsync(MeshManifests.Job("report", MeshManifests.Upstreams, "curl -fsS 127.0.0.1:9001"));
        await _cluster.RunAsync("kubectl -n other wait job/report --for=condition=Complete --timeout=90s");
        await _cluster.RunAsync("kubectl rollout restart deployment/api-v1 && kubectl rollout status deployment/api-v1 --timeout=120s");
        await _cluster.PrintsAsync(SidecarImagesOf("-l version=v1"), $"^({image} ?){{2}}$");
        Assert.Equal(release.Image, await _cluster.RunAsync(SidecarImagesOf("--field-selector metadata.name=web")));
        Assert.Contains("v1\n", await _cluster.RunAsync("kubectl exec web -c requests -- curl -fsS 'http://api/?[1-50]'"));
        await AssertNoMeshRequestFailedAsync();
        await _cluster.RunAsync("kubectl delete namespace/other --timeout=60s");
    }

    private static string SidecarImagesOf(string pods) =>
        $"kubectl get pods {pods} -o jsonpath='{{.items[*].spec.initContainers[?(@.name==\"consul-dataplane\")].image}}'";

    private static string WarningsOf(string pod, string container) =>
        $"{InProbed} get events -o jsonpath={{..message}} "
        + $"--field-selector 'type=Warning,involvedObject.name={pod},involvedObject.fieldPath={container}'";

    /// <summary>The gate is open only for the ready pod, a probe fails for what its redirect leads to, and the preStop hook runs.</summary>
    private async Task AssertProbedAsync(string pod)
    {
        const string Gate = "-o jsonpath='{.spec.readinessGates[*].conditionType}="
            + "{.status.conditions[?(@.type==\"k8sconsul.io/registered\")].status}'";
        Assert.Equal("k8sconsul.io/registered=True", await _cluster.RunAsync($"{InProbed} get pod/{pod} {Gate}"));
        await _cluster.PrintsAsync(WarningsOf(pod + "-ill", "spec.containers{web}"), "statuscode: 404");
        Assert.Equal("k8sconsul.io/registered=", await _cluster.RunAsync($"{InProbed} get pod/{pod}-ill {Gate}"));

        await _cluster.RunAsync($"{InProbed} delete pod/{pod} --wait=false");
        await _cluster.PrintsAsync($"{InProbed} exec {pod} -c hooks -- ls /tmp", "stopping");
    }
}
