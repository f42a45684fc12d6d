using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.Migration;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.MeshCa;

/// <summary>Datacenters whose first CA is in Vault: a new one, and one that comes from Consul 1.8.7.</summary>
[FullTier(Part.Mesh)]
public sealed class VaultStartTests
{
    [Fact]
    public async Task A_new_server_logs_in_over_TLS_and_signs_for_a_client_agent_of_a_release_without_Vault()
    {
        await using VaultServer vault = await VaultServer.StartAsync(tls: true);
        await using var site = new MigrationSite();
        (string roleId, string secretId) = await vault.CreateAppRoleAsync(
            "approle", """path "*" { capabilities = ["create", "read", "update", "delete", "list"] }""");
        string folder = Directory.CreateDirectory(site.PathOf("vault")).FullName;
        await File.WriteAllTextAsync(folder + "/role", roleId);
        await File.WriteAllTextAsync(folder + "/secret", secretId);
        File.Copy(vault.CaFile, folder + "/ca.pem");

        AgentProcess server = site.Start(AgentProcess.Program, "server", "-server", "-bootstrap", $$"""
            -hcl={{site.CreateCertificates()}}
            auto_encrypt { allow_tls = true }
            connect {
              vault_credential_dirs = ["{{folder}}"]
              ca_provider = "vault"
              ca_config {
                address = "{{vault.Address}}"
                ca_file = "{{folder}}/ca.pem"
                root_pki_path = "root"
                intermediate_pki_path = "mesh"
                auth_method {
                  type = "approle"
                  params { role_id_file_path = "{{folder}}/role" secret_id_file_path = "{{folder}}/secret" }
                }
              }
            }
            """);
        await WaitForLeaderAsync(server);
        AgentProcess client = site.Start(Release.BeforeGateways.Program, "client", "-retry-join=" + server.LanAddress, $$"""
            -hcl=ca_file = "{{site.CaFile}}" verify_outgoing = true ports { server = {{server.ServerPort}} } auto_encrypt { tls = true }
            """);
        await WaitForLeaderAsync(client);

        JsonNode root = Assert.Single((await GetAsync(client, "connect/ca/roots"))["Roots"]!.AsArray())!;
        Assert.Equal("Vault CA Root Cert", (string?)root["Name"]);
        AssertChainsTo(root, await GetAsync(client, "agent/connect/ca/leaf/web"));
    }

    [Fact]
    public async Task The_built_in_key_leaves_the_data_directory_after_a_move_to_Vault()
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        await using var site = new MigrationSite();
        AgentProcess server = site.Start(AgentProcess.Program, "server", "-server", "-bootstrap", "-hcl=raft_snapshot_interval = \"1s\"");
        await WaitForLeaderAsync(server);
        await Eventually.GetAsync<JsonNode>(
            "the built-in CA signs", async () => await GetAsync(server, "agent/connect/ca/leaf/web"), () => server.Log);
        Assert.True(await StoresKeyAsync());

        var config = new { vault.Address, Token = VaultServer.RootToken, RootPKIPath = "root", IntermediatePKIPath = "mesh" };
        using var body = new StringContent(JsonSerializer.Serialize(new { Provider = "vault", Config = config }));
        using HttpResponseMessage moved = await server.Http.PutAsync("/v1/connect/ca/configuration", body);
        Assert.True(moved.IsSuccessStatusCode, await moved.Content.ReadAsStringAsync());

        await Eventually.TrueAsync("the key is erased", async () => !await StoresKeyAsync(), () => server.Log);
        await server.KillAsync();
        await server.StartWithLeaderAsync();
        await Eventually.GetAsync<JsonNode>(
            "the restarted server signs", async () => await GetAsync(server, "agent/connect/ca/leaf/db"), () => server.Log);

        // The status 1 means that there is no match. A file that is deleted during the search gives 2.
        async Task<bool> StoresKeyAsync() =>
            (await site.Shell.RunAsync($"grep -rqa 'PRIVATE KEY' '{server.DataDirectory}/raft'")).ExitCode != 1;
    }

    [Theory]
    [InlineData("consul snapshot save -http-addr=FROM old.snap && consul snapshot restore -http-addr=TO old.snap")]
    [InlineData("consul migrate run -http-addr=FROM -target-http-addr=TO")]
    public async Task A_datacenter_of_Consul_keeps_its_root_and_both_can_sign(string command)
    {
        await using VaultServer vault = await VaultServer.StartAsync();
        await using var site = new MigrationSite();
        AgentProcess theirs = site.Start(HashiCorp, "theirs", "-server", "-bootstrap", $$"""
            -hcl=connect {
              enabled = true
              ca_provider = "vault"
              ca_config {
                address = "{{vault.Address}}"
                token = "{{VaultServer.RootToken}}"
                root_pki_path = "root"
                intermediate_pki_path = "mesh"
              }
            }
            """);
        AgentProcess ours = site.Start(AgentProcess.Program, "ours", "-server", "-bootstrap");
        await Task.WhenAll(WaitForLeaderAsync(theirs), WaitForLeaderAsync(ours));
        await Eventually.TrueAsync(
            "Consul has its root", async () => (string?)(await GetAsync(theirs, "connect/ca/roots"))["ActiveRootID"] is { Length: > 0 });
        JsonNode before = await GetAsync(theirs, "connect/ca/roots");

        ShellResult result = await site.Shell.RunAsync(
            command.Replace("FROM", theirs.Http.BaseAddress!.Authority).Replace("TO", ours.Http.BaseAddress!.Authority));

        Assert.True(result.ExitCode == 0, result.Output + result.Error);
        JsonNode leaf = await Eventually.GetAsync<JsonNode>(
            "the new leader signs", async () => await GetAsync(ours, "agent/connect/ca/leaf/web"), () => ours.Log);
        JsonNode after = await GetAsync(ours, "connect/ca/roots");
        Assert.Equal($"{before["ActiveRootID"]} {before["TrustDomain"]}", $"{after["ActiveRootID"]} {after["TrustDomain"]}");
        AssertChainsTo(before["Roots"]![0]!, leaf);
        AssertChainsTo(after["Roots"]![0]!, await GetAsync(theirs, "agent/connect/ca/leaf/db"));
    }

    private static void AssertChainsTo(JsonNode root, JsonNode leaf)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.ImportFromPem((string)root["RootCert"]!);
        chain.ChainPolicy.ExtraStore.ImportFromPem((string)leaf["CertPEM"]!);
        Assert.True(chain.Build(chain.ChainPolicy.ExtraStore[0]));
    }
}
