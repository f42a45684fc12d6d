using System.Globalization;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>The service mesh, with ACLs and TLS.</summary>
public sealed partial class KubernetesTests
{
    private const string ConsulAsAdmin = "kubectl exec -i consul-server-0 -- consul";

    [Fact]
    [FullTier(Part.Mesh)]
    [SharesInstallation]
    public async Task The_mesh_enforces_intentions_and_loses_no_request()
    {
        await StartAsync(servers: 1, "mesh: {enabled: true}\n  acl: {enabled: true}\n  tls: {mode: auto, httpsOnly: true}");
        await TimeAsync("applications", DeployMeshAsync);
        await AssertRoutesAsync();
        await TimeAsync("Jobs", AssertJobsAsync);

        await WithoutFailureAsync("Deployment rollout", () => RestartAsync("deployment/api-v1"));
        await WithoutFailureAsync("agent rollout", () => RestartAsync("daemonset/consul-client"));
        await WithoutFailureAsync("CA rotation", RotateMeshCaAsync);

        Assert.Equal("open\n", await _cluster.RunAsync("kubectl logs web -c held"));
        await DenyAsync("db", "action", container: "held", expected: "closed");
        await DenyAsync("api", "permissions/0/action", container: "admin", expected: "error: 403");
        await AssertNoMeshRequestFailedAsync();

        await _cluster.RunAsync("kubectl delete namespace/other consulcluster/consul --timeout=60s");
        Assert.Empty(await _cluster.RunAsync("kubectl get mutatingwebhookconfigurations -o name"));

        Task RestartAsync(string workload) =>
            _cluster.RunAsync($"kubectl rollout restart {workload} && kubectl rollout status {workload} --timeout=180s");

        async Task WithoutFailureAsync(string what, Func<Task> change)
        {
            await TimeAsync(what, change);
            await AssertNoMeshRequestFailedAsync();
        }
    }

    private async Task DeployMeshAsync()
    {
        const string AllReady = "kubectl wait pods -l consul.hashicorp.com/connect-inject-status --for=condition=Ready --timeout=90s";
        await _cluster.RunAsync("kubectl wait consulcluster/consul --for=condition=MeshReady --timeout=60s");
        await _cluster.ApplyAsync(string.Join(
            "\n---\n",
            MeshManifests.Setup,
            MeshManifests.Api("v1", replicas: 2, MeshManifests.Transparent),
            MeshManifests.Api("v2", replicas: 1),
            MeshManifests.Database,
            MeshManifests.Gateway));
        await _cluster.RunAsync(
            "kubectl wait servicesplitters,serviceintentions,ingressgateways --all --for=condition=Synced --timeout=60s");
        await _cluster.RunAsync(AllReady);
        await _cluster.ApplyAsync(MeshManifests.Web);
        await _cluster.RunAsync(AllReady);
    }

    private async Task AssertRoutesAsync()
    {
        // The standard deviation is 9.5.
        string[] versions =
            (await _cluster.RunAsync("kubectl exec web -c requests -- curl -fsS 'http://api/?[1-1000]'")).TrimEnd().Split('\n');
        int canary = versions.Count(version => version == "v2");
        Tell($"90/10 split: {versions.Length - canary}/{canary}");
        Assert.Equal(1000 - canary, versions.Count(version => version == "v1"));
        Assert.InRange(canary, 50, 150);

        Assert.Matches("^v[12]\n$", await _cluster.RunAsync($"curl -fsS -m 10 -H 'Host: api.example' {await PodIpAsync("ingress")}:8080"));

        // A transparent proxy leaves no way to the application without a certificate.
        Assert.Equal("refused\n", await _cluster.RunAsync($"curl -fs -m 10 {await PodIpAsync("-l version=v1")}:8080 {OrRefused}"));
    }

    /// <summary>The first request of each Job is its only one. The namesake of <c>web</c> has the sidecar of older Kubernetes.</summary>
    private async Task AssertJobsAsync()
    {
        await _cluster.ApplyAsync(MeshManifests.Job("report", MeshManifests.Upstreams, "curl -fsS 127.0.0.1:$API_CONNECT_SERVICE_PORT"));
        await _cluster.ApplyAsync(MeshManifests.Job(
            "web",
            MeshManifests.Upstreams + ", consul.hashicorp.com/enable-consul-dataplane-as-sidecar: 'false'",
            "curl -fsS 127.0.0.1:9001; curl -fsS -X POST 127.0.0.1:20600/graceful_shutdown"));
        await _cluster.RunAsync("kubectl -n other wait jobs --all --for=condition=Complete --timeout=90s");
        Assert.Matches("^v[12]\n$", await _cluster.RunAsync("kubectl -n other logs job/report -c main"));
        Assert.Contains("error: 403", await _cluster.RunAsync("kubectl -n other logs job/web -c main"));

        string tokens = await _cluster.RunAsync(ConsulAsAdmin + " acl token list");
        Assert.Contains(await _cluster.RunAsync("kubectl get pod web -o jsonpath={.metadata.uid}"), tokens);
        Assert.DoesNotContain("--other", tokens);
    }

    /// <summary>Ends when the caller and a destination present certificates of the new root.</summary>
    private async Task RotateMeshCaAsync()
    {
        string issuers = $"""
            for ip in {await PodIpAsync("web")} {await PodIpAsync("-l version=v2")}; do
              grep -m 1 ^issuer= <(openssl s_client -connect $ip:20000 </dev/null 2>/dev/null)
            done
            """;
        string old = (await _cluster.RunAsync(issuers)).Split('\n')[0];
        await _cluster.RunAsync(
            "openssl ecparam -name prime256v1 -genkey -noout | jq -Rs '{Provider: \"consul\", Config: {PrivateKey: .}}' | "
            + "kubectl exec -i consul-server-0 -- sh -c 'cat >/tmp/ca.json && consul connect ca set-config -config-file /tmp/ca.json'");
        await _cluster.PrintsAsync($"{issuers} | grep -cvxF '{old}'", "^2\n$");
    }

    /// <summary>The time includes kubectl, the API server and the operator.</summary>
    private async Task DenyAsync(string destination, string field, string container, string expected)
    {
        DateTimeOffset start = DateTimeOffset.UtcNow;
        string patch = $$"""[{"op": "replace", "path": "/spec/sources/0/{{field}}", "value": "deny"}]""";
        await _cluster.RunAsync($"kubectl patch serviceintentions/{destination} --type=json -p '{patch}'");
        string first = $"kubectl logs --timestamps web -c {container} | grep '{expected}'";
        await _cluster.PrintsAsync(first, expected);
        TimeSpan delay = DateTimeOffset.Parse((await _cluster.RunAsync(first)).Split(' ')[0], CultureInfo.InvariantCulture) - start;
        Tell($"from kubectl patch of the intentions of {destination} to \"{expected}\": {delay.TotalSeconds:0.00} s");
        Assert.True(delay > TimeSpan.Zero, "it was denied before the change");
    }

    private async Task AssertNoMeshRequestFailedAsync()
    {
        Assert.Matches("^web +4/4 +Running +0 ", await _cluster.RunAsync("kubectl get pod web --no-headers"));
        string[] responses = (await _cluster.RunAsync("kubectl logs --timestamps web -c requests")).TrimEnd().Split('\n');
        string[] failed = [.. responses.Where(response => !response.EndsWith("Z v1") && !response.EndsWith("Z v2"))];
        Assert.True(failed is [], $"{failed.Length} of {responses.Length} requests failed:\n{string.Join('\n', failed)}");
        Tell($"{responses.Length} requests so far, none failed");
    }

    private async Task<string> PodIpAsync(string pods) =>
        (await _cluster.RunAsync($"kubectl get pods {pods} -o jsonpath={{..status.podIP}}")).Split(' ')[0];
}
