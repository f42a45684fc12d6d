namespace K8sConsul.EndToEnd.Tests.Templates;

/// <summary>Our agent with ACLs, and a real Vault with both versions of KV, a CA, and an engine that leases tokens of that agent.</summary>
public sealed class VaultFixture : IAsyncLifetime
{
    private const string Manager = "7a52e7ac-5b6c-4bd0-8f9e-3ad2a4c37e11";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-vault-templates-");
    private VaultServer? _vault;

    public VaultFixture()
    {
        Agent = new AgentProcess(
            "n1",
            _folder.FullName,
            "-dev",
            $$"""-hcl=acl { enabled = true default_policy = "allow" tokens { initial_management = "{{Manager}}" } }""");
        Agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Manager);
    }

    public AgentProcess Agent { get; }

    public string AgentAddress => $"127.0.0.1:{Agent.HttpPort}";

    public VaultServer Vault => _vault!;

    public async ValueTask InitializeAsync()
    {
        _vault = await VaultServer.StartAsync();
        await Agent.StartWithLeaderAsync();
        await Eventually.TrueAsync(
            "the token is valid", async () => (await Agent.Http.GetAsync("/v1/acl/token/self")).IsSuccessStatusCode, () => Agent.Log);
        using var service = new StringContent("""{"Name":"db","Address":"10.0.0.5","Port":5432}""");
        (await Agent.Http.PutAsync("/v1/agent/service/register", service)).EnsureSuccessStatusCode();
        await Agent.PutKeyAsync("name", "web");

        await Vault.WriteAsync("sys/mounts/old", new { type = "kv", options = new { version = "1" } });
        await Vault.WriteAsync("sys/mounts/transit", new { type = "transit" });
        await Vault.WriteAsync("sys/mounts/pki", new { type = "pki" });
        await Vault.WriteAsync("pki/root/generate/internal", new { common_name = "CA", key_type = "ec", ttl = "240h" });
        await Vault.WriteAsync("pki/roles/web", new { allow_any_name = true, key_type = "ec", ttl = "1h" });
        await Vault.WriteAsync("sys/mounts/consul", new { type = "consul" });
        await Vault.WriteAsync("consul/config/access", new { address = AgentAddress, token = Manager });
    }

    public async ValueTask DisposeAsync()
    {
        if (_vault is not null)
        {
            await _vault.DisposeAsync();
        }

        await Agent.DisposeAsync();
        _folder.Delete(recursive: true);
    }
}
