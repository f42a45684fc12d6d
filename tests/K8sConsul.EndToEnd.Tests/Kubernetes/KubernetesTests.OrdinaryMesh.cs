using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What a platform team does around a running mesh.</summary>
public sealed partial class KubernetesTests
{
    private const string SecuredMesh = "mesh: {enabled: true}\n  acl: {enabled: true}\n  tls: {mode: auto}";
    private const string InShop = $"kubectl -n {OrdinaryWorkloads.Namespace}";

    private const string DrillCluster = """
        {apiVersion: v1, kind: Namespace, metadata: {name: drill}}
        ---
        apiVersion: k8sconsul.io/v1alpha1
        kind: ConsulCluster
        metadata: {name: copy, namespace: drill}
        spec: {paused: true, mesh: {enabled: true}}
        """;

    [Fact]
    [FullTier(Part.Platform)]
    public async Task On_an_ordinary_day_a_second_cluster_and_a_deleted_one_take_no_route_down()
    {
        _cluster = await kubernetes.EmptyAsync();
        await InstallAsync(servers: 1, SecuredMesh, GatewayApiOptions);
        await InstallGatewayApiCrdsAsync();
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        await FollowGatewayGuideAsync();
        await StartGatewayRequestsAsync();
        const string Pods = "kubectl get pods -l k8sconsul.io/api-gateway -o name";
        string pods = await _cluster.RunAsync(Pods);

        await WithoutGatewayFailureAsync("a second cluster", async () =>
        {
            await _cluster.ApplyAsync(DrillCluster);
            await _cluster.RunAsync("kubectl -n drill wait consulcluster/copy --for=condition=MeshOverlap --timeout=60s");
            await RollAsync("api-v1");
            await _cluster.RunAsync("kubectl wait serviceintentions/api --for=condition=Synced --timeout=0s");
            await _cluster.RunAsync("kubectl delete namespace/drill --timeout=90s");
        });
        await WithoutGatewayFailureAsync("no cluster", () => _cluster.RunAsync("kubectl delete consulcluster/consul --timeout=90s"));
        Assert.Equal(pods, await _cluster.RunAsync(Pods));
        Assert.NotEmpty(await _cluster.RunAsync("kubectl get events --field-selector reason=MeshDeleted -o name"));

        await WithoutGatewayFailureAsync("the cluster again", async () =>
        {
            await CreateAsync(servers: 1, SecuredMesh);
            string uid = await _cluster.RunAsync("kubectl get consulcluster/consul -o jsonpath={.metadata.uid}");
            await _cluster.PrintsAsync("kubectl get deployment/edge-gateway -o jsonpath={.metadata.annotations}", uid);
            await _cluster.RunAsync("kubectl rollout status deployment/edge-gateway --timeout=180s");
        });
        await DeleteGatewayAsync();
    }

    [Fact]
    [FullTier(Part.Platform)]
    [SharesInstallation]
    public async Task On_an_ordinary_day_the_only_pod_of_a_Service_is_deleted_and_no_call_fails()
    {
        const string Responses = $"{InShop} logs caller -c main";
        await DeployOrdinaryWorkloadsAsync();

        await _cluster.RunAsync($"{InShop} delete pod -l app=api --timeout=90s");
        await WaitForMoreLinesAsync(Responses, lines: 20);

        Assert.Equal("api\n", await _cluster.RunAsync($"{Responses} | sort -u"));
    }

    [Fact]
    [FullTier(Part.Platform)]
    [SharesInstallation]
    public async Task On_an_ordinary_day_metrics_debugging_and_certificates_work_with_sidecars()
    {
        await DeployOrdinaryWorkloadsAsync();
        Assert.Equal("Guaranteed", await ApiPodAsync(".status.qosClass"));
        Assert.Empty(await _cluster.RunAsync($"{InShop} get events --field-selector reason=FailedMount -o name"));

        string address = await ApiPodAsync(".status.podIP");
        string port = await ApiPodAsync(@".metadata.annotations.prometheus\.io/port");
        Assert.Contains("orders_total 7", await _cluster.RunAsync($"curl -fsS -m 10 http://{address}:{port}/metrics"));
        Assert.Equal("refused\n", await _cluster.RunAsync($"curl -fs -m 10 http://{address}:9100/metrics {OrRefused}"));

        string image = $"--image={Containers.ImageUnderTest()} --image-pull-policy=Never";
        await _cluster.RunAsync($"{InShop} debug caller --copy-to=copy --profile=general {image} --attach=false -- sleep 900");
        await _cluster.PrintsAsync($"{InShop} logs copy -c main", "^api\n");

        await _cluster.RunAsync($"{InShop} run solver --labels=acme.cert-manager.io/http01-solver=true {image} --command -- sleep 5");
        Assert.Empty(await _cluster.RunAsync($"{InShop} get pod/solver -o jsonpath={{.spec.initContainers}}"));

        Task<string> ApiPodAsync(string field) => _cluster.RunAsync($"{InShop} get pods -l app=api -o jsonpath='{{.items[0]{field}}}'");
    }

    private async Task DeployOrdinaryWorkloadsAsync()
    {
        await StartAsync(servers: 1, SecuredMesh);
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        await _cluster.ApplyAsync(OrdinaryWorkloads.Api);
        await _cluster.RunAsync($"{InShop} wait serviceintentions/api --for=condition=Synced --timeout=60s");
        await _cluster.RunAsync($"{InShop} rollout status deployment/api --timeout=180s");
        await _cluster.ApplyAsync(OrdinaryWorkloads.Caller);
        await _cluster.PrintsAsync($"{InShop} logs caller -c main", "^api\n");
    }
}
