using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Integrations;

[FullTier(Part.Integrations)]
public sealed class VaultTests(SecuredDatacenter consul) : IClassFixture<SecuredDatacenter>, IDisposable
{
    private const string StorageRules = """
        key_prefix "vault/" { policy = "write" } service "vault" { policy = "write" }
        agent_prefix "" { policy = "read" } session_prefix "" { policy = "write" }
        """;

    private readonly HttpClient _http = new();

    public void Dispose() => _http.Dispose();

    [Fact]
    public async Task Vault_stores_its_data_fails_over_and_issues_Consul_tokens()
    {
        string storageToken = await consul.CreateTokenAsync("vault", StorageRules);
        (int firstPort, int secondPort) = (Ports.Take(), Ports.Take());
        await using BackgroundProcess first = await StartVaultAsync(firstPort, storageToken);
        await using BackgroundProcess second = await StartVaultAsync(secondPort, storageToken);
        await first.WaitUntilAsync("Vault listens", () => IsOkAsync(firstPort, "sys/seal-status"));
        await second.WaitUntilAsync("Vault listens", () => IsOkAsync(secondPort, "sys/seal-status"));
        JsonNode keys = await SendAsync(firstPort, "sys/init", new { secret_shares = 1, secret_threshold = 1 });
        _http.DefaultRequestHeaders.Add("X-Vault-Token", (string)keys["root_token"]!);
        await SendAsync(firstPort, "sys/unseal", new { key = keys["keys"]![0] });
        await first.WaitUntilAsync("the first is active", () => IsActiveAsync(firstPort));
        await SendAsync(secondPort, "sys/unseal", new { key = keys["keys"]![0] });

        await SendAsync(firstPort, "sys/mounts/consul", new { type = "consul" });
        await SendAsync(firstPort, "consul/config/access", new
        {
            address = consul.Address,
            scheme = "https",
            token = await consul.CreateTokenAsync("issuer", "acl = \"write\""),
            ca_cert = await File.ReadAllTextAsync(consul.CaFile),
            client_cert = await File.ReadAllTextAsync(consul.CertificateFile),
            client_key = await File.ReadAllTextAsync(consul.KeyFile),
        });
        await SendAsync(firstPort, "consul/roles/reader", new { consul_policies = "builtin/global-read-only" });
        await first.SignalAsync("TERM");
        await second.WaitUntilAsync("the second has taken the lock", () => IsActiveAsync(secondPort));

        JsonNode lease = await SendAsync(secondPort, "consul/creds/reader");
        string read = $"consul kv get -token={lease["data"]!["token"]} -keys vault/";
        Assert.Contains("vault/core/", await consul.RunAsync(read), StringComparison.Ordinal);
        await SendAsync(secondPort, "sys/leases/revoke", new { lease_id = lease["lease_id"], sync = true });
        Assert.Contains("response code: 403", await consul.RunAsync($"! {read} 2>&1"), StringComparison.Ordinal);
    }

    private async Task<BackgroundProcess> StartVaultAsync(int port, string token)
    {
        string file = consul.PathOf($"vault-{port}.hcl");
        int clusterPort = Ports.Take();
        await File.WriteAllTextAsync(file, $$"""
            disable_mlock = true
            api_addr = "http://127.0.0.1:{{port}}"
            cluster_addr = "https://127.0.0.1:{{clusterPort}}"
            listener "tcp" { address = "127.0.0.1:{{port}}", cluster_address = "127.0.0.1:{{clusterPort}}", tls_disable = true }
            storage "consul" {
              address = "{{consul.Address}}"
              scheme = "https"
              token = "{{token}}"
              tls_ca_file = "{{consul.CaFile}}"
              tls_cert_file = "{{consul.CertificateFile}}"
              tls_key_file = "{{consul.KeyFile}}"
            }
            """);
        return consul.Start(Testbed.Program("vault"), "server", "-config=" + file);
    }

    private async Task<bool> IsActiveAsync(int port) => await IsOkAsync(port, "sys/health")
        && (await consul.ListAsync("health/service/vault?tag=active&passing")).Any(entry => (int)entry!["Service"]!["Port"]! == port);

    private async Task<bool> IsOkAsync(int port, string path)
    {
        using HttpResponseMessage response = await _http.GetAsync($"http://127.0.0.1:{port}/v1/{path}");
        return response.IsSuccessStatusCode;
    }

    private async Task<JsonNode> SendAsync(int port, string path, object? body = null)
    {
        string url = $"http://127.0.0.1:{port}/v1/{path}";
        using HttpResponseMessage response = await (body is null ? _http.GetAsync(url) : _http.PutAsJsonAsync(url, body));
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return JsonNode.Parse(text.Length == 0 ? "{}" : text)!;
    }
}
