using System.Text.Json.Nodes;

namespace K8sConsul.Testing;

/// <summary>A real Vault in development mode: in memory, unsealed, and with version 2 of KV at <c>secret/</c>.</summary>
public sealed class VaultServer : IAsyncDisposable
{
    public const string RootToken = "test-root-token";

    private const string UnsealKeyLabel = "Unseal Key: ";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("vault-");
    private readonly BackgroundProcess _process;
    private readonly HttpClient _http;

    private VaultServer(bool tls, string? clientCaFile, string host)
    {
        string listener = $"{host}:{TakePortAndNext()}";
        Address = $"{(tls ? "https" : "http")}://{listener}";
        string[] mode = tls ? ["-dev-tls", "-dev-tls-cert-dir=" + _folder.FullName] : ["-dev"];
        if (clientCaFile is not null)
        {
            string second = $"127.0.0.1:{TakePortAndNext()}";
            MutualTlsAddress = "https://" + second;
            mode = [.. mode, "-config=" + WriteMutualTlsListener(second, clientCaFile)];
        }

        _process = new BackgroundProcess(
            Testbed.Program("vault"),
            ["server", .. mode, "-dev-no-store-token", "-dev-root-token-id=" + RootToken, "-dev-listen-address=" + listener]);
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => tls;
        _http = new HttpClient(handler) { BaseAddress = new Uri(Address + "/v1/") };
        _http.DefaultRequestHeaders.Add("X-Vault-Token", RootToken);
    }

    public string Address { get; }

    /// <summary>A second listener, which requires a client certificate. Null unless Vault was started with a CA for clients.</summary>
    public string? MutualTlsAddress { get; }

    /// <summary>The CA of a Vault that was started with TLS.</summary>
    public string CaFile => Path.Combine(_folder.FullName, "vault-ca.pem");

    /// <summary>For signals: <c>STOP</c> makes a Vault that accepts connections and does not respond.</summary>
    public BackgroundProcess Process => _process;

    /// <param name="host">The address of this machine at which Vault listens.</param>
    public static async Task<VaultServer> StartAsync(bool tls = false, string? clientCaFile = null, string host = "127.0.0.1")
    {
        var vault = new VaultServer(tls, clientCaFile, host);
        try
        {
            await vault._process.WaitUntilAsync(
                "Vault is ready", () => Task.FromResult(vault._process.Log.Contains("Root Token: ", StringComparison.Ordinal)));
            return vault;
        }
        catch
        {
            await vault.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Reads with the root token. Add <c>?list=true</c> to list.</summary>
    public Task<JsonNode> ReadAsync(string path) => ParseAsync(path, _http.GetAsync(path));

    public Task<JsonNode> WriteAsync(string path, object body) => ParseAsync(path, _http.PutAsJsonAsync(path, body));

    public Task DeleteAsync(string path) => ParseAsync(path, _http.DeleteAsync(path));

    public Task SealAsync() => WriteAsync("sys/seal", new { });

    public Task UnsealAsync()
    {
        string line = _process.Log.Split('\n').First(static line => line.Contains(UnsealKeyLabel, StringComparison.Ordinal));
        return WriteAsync("sys/unseal", new { key = line.Split(UnsealKeyLabel)[1].Trim() });
    }

    /// <summary>Creates a token with the given policy rules, beside Vault's default policy.</summary>
    public async Task<string> CreateTokenAsync(string rules, string ttl = "1h", string maxTtl = "0s")
    {
        string[] policies = [await CreatePolicyAsync(rules)];
        JsonNode created = await WriteAsync("auth/token/create", new { policies, ttl, explicit_max_ttl = maxTtl });
        return (string)created["auth"]!["client_token"]!;
    }

    /// <summary>Mounts the auth method <c>approle</c> at <paramref name="mountPath"/>, with one role.</summary>
    public async Task<(string RoleId, string SecretId)> CreateAppRoleAsync(
        string mountPath, string rules, string ttl = "1h", string maxTtl = "0s")
    {
        string role = $"auth/{mountPath}/role/test";
        await WriteAsync("sys/auth/" + mountPath, new { type = "approle" });
        await WriteAsync(role, new { token_policies = await CreatePolicyAsync(rules), token_ttl = ttl, token_max_ttl = maxTtl });
        JsonNode roleId = await ReadAsync(role + "/role-id");
        JsonNode secretId = await WriteAsync(role + "/secret-id", new { });
        return ((string)roleId["data"]!["role_id"]!, (string)secretId["data"]!["secret_id"]!);
    }

    /// <returns>The policy's name.</returns>
    public async Task<string> CreatePolicyAsync(string rules)
    {
        string name = Guid.NewGuid().ToString("N");
        await WriteAsync("sys/policies/acl/" + name, new { policy = rules });
        return name;
    }

    /// <summary>Vault also listens on the port after its own. Another test can take that one between two calls.</summary>
    private static int TakePortAndNext()
    {
        while (true)
        {
            int port = Ports.Take();
            if (Ports.Take() == port + 1)
            {
                return port;
            }
        }
    }

    private static async Task<JsonNode> ParseAsync(string path, Task<HttpResponseMessage> sending)
    {
        using HttpResponseMessage response = await sending;
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return JsonNode.Parse(text.Length == 0 ? "{}" : text)!;
    }

    private string WriteMutualTlsListener(string address, string clientCaFile)
    {
        string path = Path.Combine(_folder.FullName, "listener.hcl");
        File.WriteAllText(path, $$"""
            listener "tcp" {
              address = "{{address}}"
              tls_cert_file = "{{_folder.FullName}}/vault-cert.pem"
              tls_key_file = "{{_folder.FullName}}/vault-key.pem"
              tls_client_ca_file = "{{clientCaFile}}"
              tls_require_and_verify_client_cert = true
            }
            """);
        return path;
    }
}
