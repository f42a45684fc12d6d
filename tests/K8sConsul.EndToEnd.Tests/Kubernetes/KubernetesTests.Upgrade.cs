using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The manual's upgrade of a production installation from the previous release, and its rollback.</summary>
public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Upgrades)]
    public async Task An_upgrade_and_a_rollback_under_traffic_through_a_Gateway_and_the_mesh_fail_no_request_and_lose_no_write()
    {
        Release release = Release.Previous;
        string image = Containers.ImageUnderTest();
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.ControlAsync($"load {release.Image}");
        await InstallGatewayApiCrdsAsync();
        await _cluster.RunAsync($"helm install k8s-consul '{release.Chart}' {GatewayApiOptions},operator.image={release.Image}");
        await CreateAsync(servers: 3, SecuredMesh);
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        await FollowGatewayGuideAsync();
        await StartGatewayRequestsAsync();
        await StartMeshCallerAsync();

        await using var writes = new PausedWrites(_consul, await SecretEntryAsync("consul-acl", "bootstrap"));
        await WithoutGatewayFailureAsync("helm upgrade from " + release.Commit, async () =>
        {
            string refusal = await _cluster.RunAsync($"! helm upgrade k8s-consul {ChartFolder} --set gatewayApi.enabled=true 2>&1");
            Assert.Contains("pass gatewayApi.serviceType", refusal, StringComparison.Ordinal);
            await _cluster.RunAsync("helm get values k8s-consul -o yaml >values.yaml");
            await ChangeReleaseAsync($"helm upgrade k8s-consul {ChartFolder} --wait -f values.yaml --set operator.image={image}", image);
        });
        await ReplaceSidecarsAsync(image);

        await WithoutGatewayFailureAsync("helm rollback", () => ChangeReleaseAsync("helm rollback k8s-consul 1 --wait", release.Image));
        await ReplaceSidecarsAsync(release.Image);

        // The servers of the previous release respond with what both releases have written.
        await EndWithoutOutageAsync(writes);
        await DeleteGatewayAsync();
    }

    /// <summary>Runs a command of Helm, and waits until the operator, the servers, the agents and the gateway run the image.</summary>
    private async Task ChangeReleaseAsync(string command, string image)
    {
        const string Images = "-o jsonpath='{.items[*].spec.containers[0].image}'";
        string[] before = await ScheduledMembersAsync();
        await ReplaceServersAsync(command);
        await _cluster.PrintsAsync($"kubectl get pods -l app.kubernetes.io/component=operator {Images}", $"^{image}$");
        await _cluster.PrintsAsync($"kubectl get pods -l k8sconsul.io/cluster {Images}", $"^({image} ?){{6}}$");
        await _cluster.PrintsAsync($"kubectl get pods -l k8sconsul.io/api-gateway {Images}", $"^({image} ?){{2}}$");
        await _cluster.RunAsync("kubectl rollout status daemonset/consul-client --timeout=120s");

        // The new image is the only reason for a restart.
        Assert.Equal(6, (await ScheduledMembersAsync()).Except(before).Count());
    }

    /// <summary>The UIDs of the pods of servers and agents, including those that are gone.</summary>
    private async Task<string[]> ScheduledMembersAsync()
    {
        const string Members = """.items[].involvedObject | select(.name | test("^consul-(server|client)-[a-z0-9]+$")).uid""";
        string uids = await _cluster.RunAsync($"kubectl get events --field-selector reason=Scheduled -o json | jq -r '{Members}'");
        return uids.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>The pods of <c>api</c> get sidecars of the image, and no call to them has failed so far.</summary>
    private async Task ReplaceSidecarsAsync(string image)
    {
        await WithoutGatewayFailureAsync("sidecars of " + image, () => RollAsync("api-v1"));
        await _cluster.PrintsAsync(SidecarImagesOf("-l version=v1"), $"^({image} ?){{2}}$");
        await WaitForMoreLinesAsync("kubectl logs caller -c requests", lines: 20);
        Assert.Equal("v1\n", await _cluster.RunAsync("kubectl logs caller -c requests | sort -u"));
        Tell($"{(await _cluster.RunAsync("kubectl logs caller -c requests | wc -l")).Trim()} calls in the mesh so far, none failed");
    }

    private async Task StartMeshCallerAsync()
    {
        const string Allow = """[{"op": "add", "path": "/spec/sources/-", "value": {"name": "caller", "action": "allow"}}]""";
        await _cluster.ApplyAsync("apiVersion: v1\nkind: ServiceAccount\nmetadata: {name: caller}");
        await _cluster.RunAsync($"kubectl patch serviceintentions/api --type=json -p '{Allow}'");
        await _cluster.PrintsAsync($"{ConsulAsAdmin} config read -kind service-intentions -name api", "caller");
        await _cluster.ApplyAsync(MeshManifests.Caller);
        await _cluster.PrintsAsync("kubectl logs caller -c requests", "^v1\n");
    }
}
