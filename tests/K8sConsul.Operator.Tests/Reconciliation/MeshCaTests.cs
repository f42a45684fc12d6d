using System.Text.Json.Nodes;
using k8s;
using K8sConsul.Contracts.Client;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary><c>spec.mesh.ca</c> with a real server, which logs in to a real Vault, which asks the real API server.</summary>
[FullTier(Part.Controllers)]
public sealed class MeshCaTests : IDisposable
{
    /// <summary>Gives the server a service account token at the path of a pod, in a mount namespace of its own.</summary>
    private const string AsPod = """
        folder=/run/secrets/kubernetes.io/serviceaccount
        mount -t tmpfs tmpfs /run && mkdir -p $folder && cp "$0" $folder/token && exec "$@"
        """;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-mesh-ca-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task The_CA_starts_in_Vault_follows_the_spec_and_reports_its_problems()
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}");
        Assert.DoesNotContain(cluster.Status.Conditions!, condition => condition.Type == "MeshCaReady");
        string tokenFile = await TrustServersAsync(vault, cluster);

        // No server listens yet, so the operator's first requests fail.
        int closed = Ports.Take();
        using ConsulClient absent = ConsulClient.TryCreate(new() { Address = $"127.0.0.1:{closed}" }, out _)!;
        cluster.Consul.Server = absent;
        await cluster.ChangeAndSettleAsync(
            $"mesh: {{ca: {{vault: {{address: '{vault.Address}', role: servers, rootPKIPath: first, intermediatePKIPath: dc1}}}}}}");
        Assert.Equal(("Ready", "CaNotConfigured"), (cluster.Status.Phase, cluster.Condition("MeshCaReady").Reason));

        string connect = (await cluster.ServerTemplateAsync()).Spec.Containers[0].Env.Single(one => one.Name == "K8SCONSUL_CONNECT").Value;
        string file = Path.Combine(_folder.FullName, "connect.json");
        await File.WriteAllTextAsync(file, $$"""{"connect": {{connect}} }""");
        await using var server = new AgentProcess("server", _folder.FullName, "-server", "-bootstrap", "-config-file=" + file)
        {
            Launcher = [Testbed.Program("unshare"), "--mount", "sh", "-c", AsPod, tokenFile],
        };
        await server.StartWithLeaderAsync();
        using ConsulClient client = ConsulClient.TryCreate(new() { Address = $"127.0.0.1:{server.HttpPort}" }, out _)!;
        cluster.Consul.Server = client;
        JsonNode first = await ReadAsync("configuration");
        cluster.Time.Advance(TimeSpan.FromMinutes(1));
        await cluster.ReconcileAsync();
        Assert.Equal("Configured", cluster.Condition("MeshCaReady").Reason);
        Assert.Equal(first.ToJsonString(), (await ReadAsync("configuration")).ToJsonString());

        await cluster.ChangeAndSettleAsync("mesh: {ca: {vault: {rootPKIPath: second}}}");
        Assert.Equal(2, (await ReadAsync("roots"))["Roots"]!.AsArray().Count);

        cluster.Consul.Capacities.Add(new ServerCapacity { VaultProblem = "Vault is sealed" });
        await cluster.ReconcileAsync();
        Assert.Equal(("Ready", "False"), (cluster.Status.Phase, cluster.Condition("MeshCaReady").Status));
        await cluster.AssertWarnsAsync("VaultUnavailable", "sealed");
        cluster.Consul.Capacities.Clear();

        await cluster.ChangeAndSettleAsync("mesh: {ca: {provider: consul}}");
        Assert.Equal("consul", (string?)(await ReadAsync("configuration"))["Provider"]);
        Assert.Equal("True", cluster.Condition("MeshCaReady").Status);

        async Task<JsonNode> ReadAsync(string path) => JsonNode.Parse(await server.Http.GetStringAsync("/v1/connect/ca/" + path))!;
    }

    /// <returns>A file with a token of the servers' service account.</returns>
    private async Task<string> TrustServersAsync(VaultServer vault, TestCluster cluster)
    {
        var kubernetes = KubernetesClientConfiguration.BuildConfigFromConfigFile(cluster.Server.Kubeconfig);
        await vault.WriteAsync("sys/auth/kubernetes", new { type = "kubernetes" });
        await vault.WriteAsync("auth/kubernetes/config", new
        {
            kubernetes_host = kubernetes.Host,
            kubernetes_ca_cert = kubernetes.SslCaCerts.ExportCertificatePems(),
            token_reviewer_jwt = kubernetes.AccessToken,
            disable_local_ca_jwt = true,
        });
        await vault.WriteAsync("auth/kubernetes/role/servers", new
        {
            bound_service_account_names = "consul-server",
            bound_service_account_namespaces = cluster.Namespace,
            token_policies = await vault.CreatePolicyAsync("""path "*" { capabilities = ["create", "read", "update", "list", "sudo"] }"""),
        });
        string file = Path.Combine(_folder.FullName, "token");
        await File.WriteAllTextAsync(file, await cluster.Server.KubectlAsync("-n", cluster.Namespace, "create", "token", "consul-server"));
        return file;
    }
}
