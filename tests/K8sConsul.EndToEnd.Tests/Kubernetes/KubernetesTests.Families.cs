namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>One small installation with a resource of each family. It also finds trimming faults in the native programs.</summary>
public sealed partial class KubernetesTests
{
    private const string CurlInCaller = "kubectl exec caller -c caller -- curl -sS -m 10";

    [Fact]
    public async Task A_resource_of_each_family_takes_effect_in_a_mesh_with_ACLs_and_TLS()
    {
        _cluster = await kubernetes.EmptyAsync();
        await TimeAsync("installation", InstallWithAllFeaturesAsync);
        await _cluster.RunAsync($"{ConsulAsAdmin} kv put kept before");
        await ApplyAllFamiliesAsync();

        await TimeAsync("API gateway", FollowGatewayGuideAsync);
        await TimeAsync("statuses", AssertStatusesAsync);
        await TimeAsync("intention", AssertIntentionAllowsCallerAsync);
        await TimeAsync("gateways of the cluster", AssertClusterGatewaysAsync);
        await TimeAsync("tokens and keys", AssertTokensReadKeysAsync);
        await TimeAsync("catalog and peering", AssertCatalogAndPeeringAsync);
        await DeleteGatewayAsync();

        // This step is last, because the snapshot may be older than the tokens and certificates of the proxies.
        await TimeAsync("backup and restore", AssertRestoreUndoesWriteAsync);
    }

    private async Task InstallWithAllFeaturesAsync()
    {
        string[] spec =
        [
            "acl: {enabled: true}",
            "tls: {mode: auto}",
            "mesh: {enabled: true}",
            "peering: {enabled: true, expose: NodePort}",
            "gateways: {mesh: {service: {type: NodePort}}, terminating: [{name: egress}], ingress: [{name: door}]}",
        ];

        // An operator that starts without these CRDs looks for them only every 30 seconds.
        await InstallGatewayApiCrdsAsync();
        await InstallAsync(servers: 1, string.Join("\n  ", spec), GatewayApiOptions + ",gatewayApi.replicas=1");
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=120s");
    }

    /// <summary>Applies all but what the guides apply and the restore, so that the later steps wait for their pods together.</summary>
    private Task ApplyAllFamiliesAsync()
    {
        const string Injected = "consul.hashicorp.com/connect-inject: 'true'";
        const string Upstreams = "consul.hashicorp.com/connect-service-upstreams: 'api:9001, billing:9002'";
        return _cluster.ApplyAsync(string.Join(
            "\n---\n",
            GuidePod("default", "billing", "SERVICE_NAME: billing"),
            GuidePod("default", "caller", $"{Injected}, {Upstreams}, {MeshManifests.Transparent}"),
            ResourceManifests.GatewayEntries,
            ResourceManifests.AclsAndKeys,
            ResourceManifests.CatalogAndPeering,
            BackupOnce));
    }

    private async Task AssertStatusesAsync()
    {
        const string Kinds = "consulpolicies,consulroles,consultokens,consulbindings,consulkeys,consulqueries,"
            + "servicedefaults,serviceintentions,ingressgateways,terminatinggateways,registrations,peeringacceptors";
        await _cluster.RunAsync($"kubectl wait {Kinds} --all --for=condition=Synced --timeout=120s");
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=GatewaysReady --timeout=180s");
        await _cluster.RunAsync("kubectl wait gatewayclass/k8sconsul --for=condition=Accepted --timeout=60s");
        await _cluster.PrintsAsync(
            """kubectl get httproute api -o json | jq -r '.status.parents[].conditions[] | "\(.type)=\(.status)"' | sort""",
            "^Accepted=True\nResolvedRefs=True\n$");
    }

    /// <summary>The intentions of the guides allow only <c>web</c> and the gateway to call <c>api</c>.</summary>
    private async Task AssertIntentionAllowsCallerAsync()
    {
        const string Allow = """[{"op": "add", "path": "/spec/sources/-", "value": {"name": "caller", "action": "allow"}}]""";
        await _cluster.PrintsAsync(CurlInCaller + " -o /dev/null -w '%{http_code}' 127.0.0.1:9001", "^403$");
        await _cluster.RunAsync($"kubectl patch serviceintentions/api --type=json -p '{Allow}'");
        await _cluster.PrintsAsync(CurlInCaller + " 127.0.0.1:9001 http://api", "^v1\nv1\n$");
    }

    private async Task AssertClusterGatewaysAsync()
    {
        await _cluster.PrintsAsync(CurlInCaller + " 127.0.0.1:9002", "^billing\n$");
        await _cluster.PrintsAsync("curl -sS -m 10 $(kubectl get service consul-door -o jsonpath={.spec.clusterIP}):8080", "^caller\n$");
        await _cluster.PrintsAsync($"{ConsulAsAdmin} catalog services", "\nmesh-gateway\n");

        // The transparent proxy refuses the same request without a gateway.
        Assert.Equal("refused\n", await _cluster.RunAsync($"curl -fs -m 10 {await PodIpAsync("caller")}:8080 {OrRefused}"));
    }

    private async Task AssertTokensReadKeysAsync()
    {
        await _cluster.PrintsAsync("kubectl get configmap mirror -o jsonpath={.data.greeting}", "^hello$");

        string curl = await CurlByTokenSecretAsync();
        string login = "kubectl create token caller --bound-object-kind=Pod --bound-object-name=caller "
            + "--audience=$(kubectl get consulbinding caller -o jsonpath={.status.audience}) "
            + "| jq -R '{AuthMethod: \"k8s-workloads\", BearerToken: .}' "
            + $"| {curl}/v1/acl/login -H 'Content-Type: application/json' -d @- | jq -ej .SecretID";
        foreach (string token in (string[])[await SecretEntryAsync("reader", "token"), await _cluster.RunAsync(login)])
        {
            await _cluster.PrintsAsync($"{curl}/v1/kv/shop/greeting?raw -H 'X-Consul-Token: {token}'", "^hello$");
            Assert.Equal("403", await _cluster.RunAsync($"{curl}/v1/kv/kept -H 'X-Consul-Token: {token}' -o /dev/null -w %{{http_code}}"));
        }
    }

    private async Task AssertCatalogAndPeeringAsync()
    {
        string curl = await CurlByTokenSecretAsync();
        string token = await SecretEntryAsync("consul-acl", "bootstrap");
        await _cluster.PrintsAsync(
            $"{curl}/v1/query/storage/execute -H 'X-Consul-Token: {token}' | jq -r '.Nodes[].Node.Node'", "^legacy\n$");

        await _cluster.PrintsAsync($"{ConsulAsAdmin} peering list", "(?m)^west ");
        Assert.NotEmpty(await SecretEntryAsync("peering", "token"));
    }

    private async Task AssertRestoreUndoesWriteAsync()
    {
        await AssertBackupSucceedsAsync();
        await _cluster.RunAsync($"{ConsulAsAdmin} kv put kept after");
        await RestoreBackupAsync();
        await _cluster.PrintsAsync($"{ConsulAsAdmin} kv get kept", "^before\n$");
    }

    /// <summary>A command line that uses the CA and the address in the Secret of the ConsulToken. The caller appends a path.</summary>
    private async Task<string> CurlByTokenSecretAsync()
    {
        await _cluster.RunAsync(@"kubectl get secret reader -o jsonpath='{.data.ca\.crt}' | base64 -d >ca.pem");
        string service = await _cluster.RunAsync("kubectl get service consul -o jsonpath={.spec.clusterIP}");
        string address = await SecretEntryAsync("reader", "CONSUL_HTTP_ADDR");
        return $"curl -sS -m 10 --cacert ca.pem --resolve consul.default.svc:8501:{service} {address}";
    }

    private Task<string> SecretEntryAsync(string secret, string entry) =>
        _cluster.RunAsync($"kubectl get secret {secret} -o jsonpath={{.data.{entry}}} | base64 -d");
}
