using K8sConsul.TemplateRunner.Configuration;
using K8sConsul.TemplateRunner.Processes;

namespace K8sConsul.TemplateRunner.Tests.Secrets;

public sealed class VaultConfigTests
{
    [Theory]
    [InlineData("transport { dial_timeout = \"1s\" }", "vault.transport have no effect")]
    [InlineData("lease_renewal_threshold = 1", "between 0 and 1")]
    [InlineData("default_lease_duration = \"-1s\"", "must be positive")]
    [InlineData("ssl { enabled = false }", "the scheme of vault.address decides")]
    [InlineData("token = \"t\" k8s_auth_role_name = \"r\"", "k8s_auth_role_name is ignored")]
    [InlineData("token = \"t\" vault_agent_token_file = \"f\"", "vault.token is ignored")]
    public void A_setting_without_an_effect_causes_a_warning(string setting, string warning)
    {
        ConfigResult result = Read("address = \"https://vault\" " + setting);
        Assert.Contains(warning, Assert.Single(result.Warnings), StringComparison.Ordinal);
        Assert.Equal(0.9, result.Config!.Vault.LeaseRenewalThreshold);
        Assert.Equal(TimeSpan.FromMinutes(5), result.Config.Vault.DefaultLeaseDuration);
    }

    [Theory]
    [InlineData("address = \"vault:8200\"", "https://vault:8200")]
    [InlineData("address = \"vault:8200\" ssl { enabled = false }", "http://vault:8200")]
    [InlineData("", "http://environment")]
    [InlineData("enabled = false", "")]
    public void The_address_comes_from_the_settings_or_the_environment(string settings, string address) =>
        Assert.Equal(address, Read(settings, ("VAULT_ADDR", "http://environment")).Config!.Vault.Connection.Address);

    [Theory]
    [InlineData("token = \"t\"", true)]
    [InlineData("token = \"t\" renew_token = false", false)]
    [InlineData("vault_agent_token_file = \"f\"", false)]
    [InlineData("vault_agent_token_file = \"f\" renew_token = true", true)]
    public void The_token_is_renewed_unless_another_program_writes_it(string settings, bool renews) =>
        Assert.Equal(renews, Read("address = \"v\" " + settings).Config!.Vault.Connection.RenewToken);

    [Fact]
    public void Commands_get_the_address_and_TLS_settings_but_no_token()
    {
        RunnerConfig config = Read("address = \"v\" token = \"hunter2\" ssl { ca_cert = \"ca.pem\" }", ("VAULT_SKIP_VERIFY", "1")).Config!;

        Assert.Equal(
            ["[VAULT_ADDR, https://v]", "[VAULT_SKIP_VERIFY, true]", "[VAULT_CACERT, ca.pem]"],
            ChildEnvironment.OfVault(config.Vault.Connection).Select(static pair => pair.ToString()));
        Assert.DoesNotContain("hunter2", config.ToString(), StringComparison.Ordinal);
    }

    private static ConfigResult Read(string vault, params (string Name, string Value)[] variables) => ConfigReader.Read(
        [], name => name == "CT_LOCAL_CONFIG" ? $"vault {{ {vault} }}" : Array.Find(variables, known => known.Name == name).Value);
}
