using K8sConsul.EndToEnd.Tests.Templates;

namespace K8sConsul.EndToEnd.Tests.Company;

/// <summary><c>consul template</c> gets only the usual variables: <c>HTTPS_PROXY</c>, Vault's address and token, and the root.</summary>
[FullTier(Part.Integrations)]
public sealed class CompanyTemplateTests
{
    private const string Rules = $$"""
        path "secret/data/db" { capabilities = ["read"] }
        path "{{CompanyVault.MeshRootPath}}/issue/web" { capabilities = ["update"] }
        """;

    private const string Configuration = $$$"""
        vault { default_lease_duration = "1s" }
        template {
          destination = "db.conf"
          contents = "{{ key `db/user` }}:{{ with secret `secret/db` }}{{ .Data.data.password }}{{ end }}"
        }
        template {
          destination = "web.pem"
          contents = <<EOT
        {{ with pkiCert "{{{CompanyVault.MeshRootPath}}}/issue/web" "common_name=web" }}{{ .Cert }}{{ .CA }}{{ .Key }}{{ end }}
        EOT
        }
        """;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_template_follows_a_secret_through_a_step_down(bool startsAtStandby)
    {
        await using CompanyNetwork company = await CompanyNetwork.StartAsync();
        CompanyVault vault = await CompanyVault.StartAsync(company);
        await vault.MountMeshCaAsync();
        await vault.RunAsync($"""
            vault secrets enable -path=secret kv-v2
            vault write {CompanyVault.MeshRootPath}/roles/web allow_any_name=true key_type=ec ttl=1h
            vault kv put secret/db password=first
            """);
        await using Cluster cluster = await Cluster.StartAsync(servers: 1, clients: 0);
        await cluster.Servers[0].PutKeyAsync("db/user", "shop");
        await company.WriteAsync("template.hcl", Configuration);
        (string, string)[] variables =
        [
            .. company.ProxyVariables(),
            ("VAULT_ADDR", startsAtStandby ? vault.Standby : vault.Active),
            ("VAULT_CACERT", company.Pki.RootFile),
            ("VAULT_TOKEN", await vault.CreateTokenAsync("web", Rules)),
        ];

        await using TemplateProcess runner = TemplateProcess.Start(
            company.Folder, cluster.Servers[0].Http.BaseAddress!.Authority, ["-config=template.hcl"], variables);
        await runner.SaysAsync("all templates rendered");
        Assert.Equal("shop:first", await File.ReadAllTextAsync(company.PathOf("db.conf")));
        await company.RunAsync($"openssl verify -CAfile {company.Pki.RootFile} -untrusted web.pem web.pem");

        await vault.StepDownAsync();
        await vault.RunAsync("vault kv put secret/db password=second");

        await Eventually.TrueAsync(
            "the new password is rendered",
            async () => await File.ReadAllTextAsync(company.PathOf("db.conf")) == "shop:second",
            () => runner.Log);
        Assert.False(runner.Log.Contains("[WARN") || runner.Log.Contains("[ERR"), runner.Log);
    }
}
