using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Objects;

/// <summary>Turns <c>spec.mesh.ca</c> into the servers' settings, and into the configuration of a CA that already exists. Pure.</summary>
internal static class MeshCaSettings
{
    /// <summary>The image's entry point writes it into a configuration file. An older image ignores it, but would refuse a file.</summary>
    private const string Variable = "K8SCONSUL_CONNECT";

    private const string Volume = "vault-ca";
    private const string CaFolder = "/consul/vault-ca";
    private const string CaEntry = "ca.crt";
    private const string ServiceAccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

    /// <summary>Settings of both providers that the spec lacks. They keep the values that <c>set-config</c> gave them.</summary>
    private static readonly string[] CommonSettings =
    [
        "LeafCertTTL", "IntermediateCertTTL", "RootCertTTL", "PrivateKeyType", "PrivateKeyBits", "CSRMaxPerSecond", "CSRMaxConcurrent",
        "DisableCrossSigning",
    ];

    /// <exception cref="ReconcileException">The provider vault has no settings.</exception>
    public static string ProviderOf(MeshCaSpec spec) => spec switch
    {
        { Provider: "vault", Vault: null } => throw ReconcileException.InvalidSpec("mesh.ca.provider vault needs mesh.ca.vault"),
        _ => spec.Provider ?? (spec.Vault is null ? "consul" : "vault"),
    };

    /// <summary>With these, a new cluster starts with Vault, and so never stores a key.</summary>
    public static V1EnvVar[] Variables(MeshCaSpec? spec)
    {
        if (spec is null || (ProviderOf(spec), spec.Vault) is not (var provider, { } vault))
        {
            return [];
        }

        // The folders stay allowed for the provider consul, because Vault has to cross-sign that provider's root.
        var connect = new JsonObject
        {
            ["vault_addresses"] = new JsonArray(vault.Address),
            ["vault_credential_dirs"] = new JsonArray(ServiceAccountFolder, CaFolder),
        };
        if (provider == "vault")
        {
            connect["ca_provider"] = provider;
            connect["ca_config"] = ConfigOf(vault);
        }

        return [PodParts.Variable(Variable, PodParts.Literal(connect.ToJsonString()))];
    }

    public static V1VolumeMount[] Mounts(MeshCaSpec? spec) =>
        spec?.Vault?.CaCert is null ? [] : [new V1VolumeMount { Name = Volume, MountPath = CaFolder, ReadOnlyProperty = true }];

    /// <summary>The volume is optional, so that a missing Secret stops the CA and not the servers.</summary>
    public static V1Volume[] Volumes(MeshCaSpec? spec)
    {
        if (spec?.Vault?.CaCert is not { } ca)
        {
            return [];
        }

        var entry = new V1KeyToPath { Key = ca.SecretKey ?? "tls.crt", Path = CaEntry };
        return [new V1Volume { Name = Volume, Secret = new() { SecretName = ca.SecretName, Items = [entry], Optional = true } }];
    }

    /// <param name="stored">The response of <c>/v1/connect/ca/configuration</c>.</param>
    /// <returns>The configuration to set, or null if the stored one follows the spec.</returns>
    public static JsonObject? ChangeOf(MeshCaSpec spec, JsonNode? stored)
    {
        string provider = ProviderOf(spec);
        JsonObject present = stored?["Config"] as JsonObject ?? [];
        JsonObject wanted = provider == "vault" ? ConfigOf(spec.Vault!) : [];
        foreach (string name in present.Select(static setting => setting.Key).Where(IsCommon))
        {
            wanted[name] = present[name]?.DeepClone();
        }

        // The built-in provider may have a key of the user's, which must stay.
        bool isFollowed = (string?)stored?["Provider"] == provider && (provider == "consul" || JsonNode.DeepEquals(wanted, present));
        return isFollowed ? null : new JsonObject { ["Provider"] = provider, ["Config"] = wanted };
    }

    /// <summary>The servers return a setting in the spelling in which it was written.</summary>
    private static bool IsCommon(string name) =>
        CommonSettings.Contains(name.Replace("_", string.Empty, StringComparison.Ordinal), StringComparer.OrdinalIgnoreCase);

    /// <summary>In the form in which the servers return it.</summary>
    private static JsonObject ConfigOf(VaultCaSpec vault)
    {
        var config = new JsonObject
        {
            ["Address"] = vault.Address,
            ["AuthMethod"] = new JsonObject
            {
                ["Type"] = "kubernetes",
                ["MountPath"] = vault.AuthMethodPath ?? "kubernetes",
                ["Params"] = new JsonObject { ["role"] = vault.Role },
            },
            ["IntermediatePKIPath"] = vault.IntermediatePkiPath,
        };
        SetUnlessNull("RootPKIPath", vault.RootPkiPath);
        SetUnlessNull("Namespace", vault.Namespace);
        SetUnlessNull("CAFile", vault.CaCert is null ? null : $"{CaFolder}/{CaEntry}");
        return config;

        void SetUnlessNull(string name, string? value)
        {
            if (value is not null)
            {
                config[name] = value;
            }
        }
    }
}
