using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.MeshCa;
using K8sConsul.EndToEnd.Tests.MeshProxy;

namespace K8sConsul.EndToEnd.Tests.Company;

/// <summary>A datacenter in the company's network. It starts with the built-in CA, and its sidecars use the client agent.</summary>
internal sealed class CompanyMesh(CompanyNetwork company, Cluster cluster) : IAsyncDisposable
{
    /// <summary>The policy of the guide.</summary>
    private const string Rules = $$"""
        path "{{CompanyVault.MeshRootPath}}/root/sign-intermediate" { capabilities = ["update"] }
        path "{{CompanyVault.MeshIntermediatePath}}/*" { capabilities = ["create", "read", "update", "delete", "list"] }
        path "{{CompanyVault.MeshRootPath}}/issuer/+/sign-self-issued" { capabilities = ["update"] }
        """;

    public Sidecars Sidecars { get; } = new();

    public AgentProcess Client => cluster.Clients[0];

    public string Log => string.Join('\n', cluster.All.Select(static agent => agent.Log));

    public static async Task<CompanyMesh> StartAsync(CompanyNetwork company, int servers)
    {
        string connect = $$"""
            -hcl=connect { vault_use_proxy = true vault_credential_dirs = ["{{company.Folder}}"] test_ca_leaf_root_change_spread = "1s" }
            """;
        Cluster cluster = await Cluster.StartWithLauncherAsync(company.ProxyLauncher(), AgentProcess.Program, servers, clients: 1, connect);
        return new CompanyMesh(company, cluster);
    }

    /// <param name="vault">Must have the mesh's CA.</param>
    /// <param name="address">One of its servers.</param>
    public async Task MoveToVaultAsync(CompanyVault vault, string address)
    {
        await company.WriteAsync("ca.json", $$"""
            {"Provider": "vault", "Config": {
              "Address": "{{address}}", "CAFile": "{{company.Pki.RootFile}}", "Token": "{{await vault.CreateTokenAsync("mesh", Rules)}}",
              "RootPKIPath": "{{CompanyVault.MeshRootPath}}", "IntermediatePKIPath": "{{CompanyVault.MeshIntermediatePath}}"} }
            """);
        await company.RunAsync($"consul connect ca set-config -http-addr={Client.Http.BaseAddress} -config-file=ca.json");
    }

    public async Task<JsonNode> GetAsync(string path) => (await Client.Http.GetFromJsonAsync<JsonNode>("/v1/" + path))!;

    public Task WaitForUpstreamAsync(int port) => Sidecars.ExpectAsync(port, MeshTraffic.Path, 200, "sidecar-proxy", cluster.All);

    /// <summary>The port at which the sidecar of a service accepts other proxies.</summary>
    public async Task<int> PublicPortAsync(string service) => (int)(await GetAsync($"agent/service/{service}-sidecar-proxy"))["Port"]!;

    public async ValueTask DisposeAsync()
    {
        await Sidecars.DisposeAsync();
        await cluster.DisposeAsync();
    }
}
