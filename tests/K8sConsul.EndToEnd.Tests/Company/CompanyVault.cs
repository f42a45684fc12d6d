using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Company;

/// <summary>Two Vault servers that share an etcd. The standby does not forward requests: it redirects them with status 307.</summary>
/// <remarks>Vault allows that only without its integrated storage. The tests operate it with Vault's own command line.</remarks>
internal sealed class CompanyVault
{
    /// <summary>The mount of the intermediate that the company has given to the mesh. For the mesh, it is the root.</summary>
    public const string MeshRootPath = "mesh-root";

    public const string MeshIntermediatePath = "mesh-dc1";

    private readonly CompanyNetwork _company;
    private string _rootToken = string.Empty;

    private CompanyVault(CompanyNetwork company, string active, string standby)
    {
        _company = company;
        Active = active;
        Standby = standby;
    }

    public static IReadOnlyList<string> Hosts { get; } = ["vault-1." + CompanyNetwork.Domain, "vault-2." + CompanyNetwork.Domain];

    /// <summary>The URL of the server that is active now.</summary>
    public string Active { get; private set; }

    public string Standby { get; private set; }

    public static async Task<CompanyVault> StartAsync(CompanyNetwork company)
    {
        string etcd = await StartEtcdAsync(company);
        var vault = new CompanyVault(
            company, active: await StartServerAsync(company, Hosts[0], etcd), standby: await StartServerAsync(company, Hosts[1], etcd));
        JsonNode secrets = JsonNode.Parse(await vault.RunAsync("vault operator init -key-shares=1 -key-threshold=1 -format=json"))!;
        vault._rootToken = (string)secrets["root_token"]!;
        string key = (string)secrets["unseal_keys_hex"]![0]!;

        // The server that is unsealed first becomes active.
        await vault.RunAsync($"vault operator unseal {key}");
        await vault.WaitForResponseAsync(vault.Active, "200");
        await vault.RunAsync($"vault operator unseal -address={vault.Standby} {key}");
        await vault.WaitForRolesAsync();
        return vault;
    }

    /// <summary>Runs a script in which <c>vault</c> has the root token, and uses the active server.</summary>
    public Task<string> RunAsync(string script) =>
        _company.RunAsync(script, ("VAULT_ADDR", Active), ("VAULT_TOKEN", _rootToken), ("VAULT_CACERT", _company.Pki.RootFile));

    /// <summary>Creates a token with the given policy rules, beside Vault's default policy.</summary>
    public async Task<string> CreateTokenAsync(string policy, string rules)
    {
        await _company.WriteAsync(policy + ".hcl", rules);
        await RunAsync($"vault policy write {policy} {policy}.hcl");
        return await RunAsync($"vault token create -policy={policy} -period=1h -field=token");
    }

    /// <summary>Mounts the paths of the mesh, and creates the CA at <see cref="MeshRootPath"/>.</summary>
    public async Task MountMeshCaAsync()
    {
        await RunAsync($"""
            vault secrets enable -path={MeshRootPath} -max-lease-ttl=43800h pki
            vault secrets enable -path={MeshIntermediatePath} -max-lease-ttl=8760h pki
            """);
        await AddMeshRootAsync("mesh-ca-1");
    }

    /// <summary>Has the offline root sign a new key of Vault, and makes the result the default issuer. Earlier issuers stay.</summary>
    /// <param name="name">The certificate's common name. Its chain is written to <c>NAME.pem</c>.</param>
    public async Task AddMeshRootAsync(string name)
    {
        await RunAsync($"vault write -field=csr {MeshRootPath}/intermediate/generate/internal common_name={name} key_type=ec > {name}.csr");
        await _company.Pki.SignIntermediateAsync(name);
        string imported = await RunAsync($"vault write -format=json {MeshRootPath}/intermediate/set-signed certificate=@{name}.pem");

        // The company's root is imported too, but has no key in Vault.
        string issuer = JsonNode.Parse(imported)!["data"]!["mapping"]!.AsObject().Single(static one => (string?)one.Value != "").Key;
        await RunAsync($"vault write {MeshRootPath}/config/issuers default={issuer}");
    }

    /// <summary>Makes the servers change roles, and waits until they have.</summary>
    public async Task StepDownAsync()
    {
        await RunAsync("vault operator step-down");
        (Active, Standby) = (Standby, Active);
        await WaitForRolesAsync();
    }

    private static async Task<string> StartEtcdAsync(CompanyNetwork company)
    {
        string url = $"http://127.0.0.1:{Ports.Take()}";
        BackgroundProcess etcd = company.Start(
            "etcd",
            "--unsafe-no-fsync",
            $"--listen-client-urls={url}",
            $"--advertise-client-urls={url}",
            $"--listen-peer-urls=http://127.0.0.1:{Ports.Take()}");
        await etcd.WaitUntilAsync("etcd is ready", () => Task.FromResult(etcd.Log.Contains("ready to serve client requests")));
        return url;
    }

    private static async Task<string> StartServerAsync(CompanyNetwork company, string host, string etcd)
    {
        int port = Ports.Take();
        string url = $"https://{host}:{port}";
        await company.WriteAsync(host + ".hcl", $$"""
            api_addr = "{{url}}"
            disable_clustering = true
            disable_mlock = true
            storage "etcd" {
              address = "{{etcd}}"
              ha_enabled = "true"
            }
            listener "tcp" {
              address = "127.0.0.1:{{port}}"
              tls_cert_file = "{{CompanyPki.Server}}.pem"
              tls_key_file = "{{CompanyPki.Server}}.key"
            }
            """);
        BackgroundProcess server = company.Start("vault", "server", $"-config={host}.hcl");
        await server.WaitUntilAsync("Vault listens", () => Task.FromResult(server.Log.Contains("Vault server started")));
        return url;
    }

    private async Task WaitForRolesAsync()
    {
        await WaitForResponseAsync(Active, "200");
        await WaitForResponseAsync(Standby, $"307 {Active}/v1/sys/mounts");
    }

    /// <param name="server">Its URL.</param>
    /// <param name="expected">The status, and the location if it is a redirect.</param>
    private Task WaitForResponseAsync(string server, string expected) => Eventually.TrueAsync(
        $"{server} responds with {expected}",
        async () => expected == await RunAsync($$"""
            curl -sS -o /dev/null -w '%{http_code} %{redirect_url}' --cacert "$VAULT_CACERT" -H "X-Vault-Token: $VAULT_TOKEN" \
              {{server}}/v1/sys/mounts
            """));
}
