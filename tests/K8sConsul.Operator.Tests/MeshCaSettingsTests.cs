using System.Text.Json.Nodes;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests;

public sealed class MeshCaSettingsTests
{
    private const string BuiltIn = """{"Provider":"consul","Config":{"LeafCertTTL":"5h","PrivateKey":"hidden"}}""";

    private static readonly VaultCaSpec Vault = new()
    {
        Address = "https://vault:8200",
        Role = "servers",
        IntermediatePkiPath = "dc1",
        CaCert = new() { SecretName = "ca" },
    };

    [Fact]
    public void Kubernetes_expands_no_variable_in_the_settings_of_Vault()
    {
        var spec = new MeshCaSpec { Vault = new VaultCaSpec { Role = "$(A)", IntermediatePkiPath = "a$$b" } };

        string value = Assert.Single(MeshCaSettings.Variables(spec)).Value;

        Assert.Contains("\"$$(A)\"", value, StringComparison.Ordinal);
        Assert.Contains("\"a$$$$b\"", value, StringComparison.Ordinal);
    }

    [Fact]
    public void A_common_setting_is_kept_in_any_spelling()
    {
        var toVault = new MeshCaSpec { Vault = Vault };

        JsonObject inVault = MeshCaSettings.ChangeOf(toVault, JsonNode.Parse("""{"Provider":"consul","Config":{"leaf_cert_ttl":"5h"}}"""))!;

        Assert.Equal("5h", (string?)inVault["Config"]!["leaf_cert_ttl"]);
        Assert.Null(MeshCaSettings.ChangeOf(toVault, inVault));
    }

    [Fact]
    public void A_change_of_the_provider_keeps_the_common_settings_and_is_made_once()
    {
        var toVault = new MeshCaSpec { Vault = Vault };
        var back = new MeshCaSpec { Provider = "consul", Vault = Vault };

        JsonObject inVault = MeshCaSettings.ChangeOf(toVault, JsonNode.Parse(BuiltIn))!;

        Assert.Equal("5h", (string?)inVault["Config"]!["LeafCertTTL"]);
        Assert.Null(inVault["Config"]!["PrivateKey"]);
        Assert.Null(MeshCaSettings.ChangeOf(toVault, inVault));
        Assert.Equal("""{"Provider":"consul","Config":{"LeafCertTTL":"5h"}}""", MeshCaSettings.ChangeOf(back, inVault)!.ToJsonString());
        Assert.Null(MeshCaSettings.ChangeOf(back, JsonNode.Parse(BuiltIn)));
    }

    [Fact]
    public void The_CA_file_is_mounted_in_a_folder_that_stays_allowed_on_the_way_back()
    {
        var back = new MeshCaSpec { Provider = "consul", Vault = Vault };
        string folder = Assert.Single(MeshCaSettings.Mounts(back)).MountPath;
        string entry = Assert.Single(MeshCaSettings.Volumes(back)).Secret.Items[0].Path;

        JsonNode toVault = JsonNode.Parse(Assert.Single(MeshCaSettings.Variables(new() { Vault = Vault })).Value)!;
        JsonNode toBuiltIn = JsonNode.Parse(Assert.Single(MeshCaSettings.Variables(back)).Value)!;

        Assert.Equal($"{folder}/{entry}", (string?)toVault["ca_config"]!["CAFile"]);
        Assert.Equal([Vault.Address], toVault["vault_addresses"]!.AsArray().GetValues<string>());
        Assert.Contains(folder, toBuiltIn["vault_credential_dirs"]!.AsArray().GetValues<string>());
        Assert.Null(toBuiltIn["ca_provider"]);
        Assert.Empty(MeshCaSettings.Variables(new() { Provider = "consul" }));
        Assert.Throws<ReconcileException>(() => MeshCaSettings.Variables(new() { Provider = "vault" }));
    }
}
