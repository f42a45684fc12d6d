using K8sConsul.Go;
using K8sConsul.Posix;
using K8sConsul.Vault;

namespace K8sConsul.TemplateRunner.Configuration;

/// <summary>
/// Builds the block <c>vault</c> from the settings and Vault's environment variables. A setting without an effect causes a warning, and
/// no error, because earlier releases accepted any value.
/// </summary>
internal sealed class VaultConfigBuilder(SettingMap settings, Func<string, string?> environment, List<string> warnings)
{
    public VaultConfig Build()
    {
        var defaults = new VaultConfig();
        string address = Text("address", "VAULT_ADDR");
        if (address.Length == 0 || !settings.Flag("vault.enabled", otherwise: true))
        {
            return defaults;
        }

        if (settings.HasAnyBelow("vault.transport."))
        {
            warnings.Add("the settings in vault.transport have no effect");
        }

        TimeSpan lease = settings.Duration("vault.default_lease_duration", defaults.DefaultLeaseDuration);
        if (lease == TimeSpan.Zero)
        {
            warnings.Add("vault.default_lease_duration is ignored: it must be positive");
            lease = defaults.DefaultLeaseDuration;
        }

        double threshold = settings.Real("vault.lease_renewal_threshold", defaults.LeaseRenewalThreshold);
        if (threshold is not (> 0 and < 1))
        {
            warnings.Add("vault.lease_renewal_threshold is ignored: it must be between 0 and 1");
            threshold = defaults.LeaseRenewalThreshold;
        }

        return new VaultConfig
        {
            Connection = WithCredentials(Connection(address)),
            Retry = RetryConfig.Read(settings, "vault.retry."),
            DefaultLeaseDuration = lease,
            LeaseRenewalThreshold = threshold,
        };
    }

    private VaultConnectionConfig Connection(string address)
    {
        bool wantsTls = settings.Flag("vault.ssl.enabled", otherwise: true);
        if (!address.Contains("://", StringComparison.Ordinal))
        {
            address = (wantsTls ? "https://" : "http://") + address;
        }

        bool usesTls = address.StartsWith("https:", StringComparison.OrdinalIgnoreCase);
        if (settings.Has("vault.ssl.enabled") && wantsTls != usesTls)
        {
            warnings.Add("vault.ssl.enabled is ignored: the scheme of vault.address decides");
        }

        return new VaultConnectionConfig
        {
            Address = address,
            Namespace = Text("namespace", "VAULT_NAMESPACE"),
            UserAgent = settings.Text("vault.client_user_agent", new VaultConnectionConfig().UserAgent),
            Ssl = new SslConfig
            {
                Enabled = usesTls,
                Verify = settings.Flag("vault.ssl.verify", otherwise: Switch("VAULT_SKIP_VERIFY") is not true),
                CaCert = Text("ssl.ca_cert", "VAULT_CACERT"),
                CaCertBytes = Text("ssl.ca_cert_bytes", "VAULT_CACERT_BYTES"),
                CaPath = Text("ssl.ca_path", "VAULT_CAPATH"),
                Cert = Text("ssl.cert", "VAULT_CLIENT_CERT"),
                Key = Text("ssl.key", "VAULT_CLIENT_KEY"),
                ServerName = Text("ssl.server_name", "VAULT_TLS_SERVER_NAME"),
            },
        };
    }

    /// <summary>The first of these applies: the token file, the token, the Kubernetes login, the file of <c>vault login</c>.</summary>
    private VaultConnectionConfig WithCredentials(VaultConnectionConfig connection)
    {
        string file = settings.Text("vault.vault_agent_token_file");
        string token = Text("token", "VAULT_TOKEN");
        string role = Text("k8s_auth_role_name", "VAULT_K8S_AUTH_ROLE_NAME");
        if (role.Length > 0 && (file.Length > 0 || token.Length > 0))
        {
            warnings.Add("vault.k8s_auth_role_name is ignored, because a token or a token file is set");
        }

        connection = connection with
        {
            // The program that writes a token file also renews its token.
            RenewToken = settings.Flag("vault.renew_token", otherwise: Switch("VAULT_RENEW_TOKEN") ?? file.Length == 0),
            UnwrapToken = settings.Flag("vault.unwrap_token", otherwise: Switch("VAULT_UNWRAP_TOKEN") is true),
        };
        if (file.Length > 0)
        {
            if (settings.Text("vault.token").Length > 0)
            {
                warnings.Add("vault.token is ignored, because vault.vault_agent_token_file is set");
            }

            return connection with { TokenFile = file };
        }

        if (token.Length > 0)
        {
            return connection with { Token = new Secret(token) };
        }

        return role.Length > 0 ? WithKubernetesLogin(connection, role) : connection with { TokenFile = FindLoginFile() };
    }

    private VaultConnectionConfig WithKubernetesLogin(VaultConnectionConfig connection, string role) => connection with
    {
        KubernetesRole = role,
        KubernetesMountPath = Text("k8s_service_mount_path", "VAULT_K8S_SERVICE_MOUNT_PATH", "kubernetes"),
        ServiceAccountToken = new Secret(Text("k8s_service_account_token", "VAULT_K8S_SERVICE_ACCOUNT_TOKEN")),
        ServiceAccountTokenFile =
            Text("k8s_service_account_token_path", "VAULT_K8S_SERVICE_ACCOUNT_TOKEN_PATH", VaultCredentials.ServiceAccountTokenFile),
    };

    private string FindLoginFile()
    {
        string file = HostSystem.HomeFolder(environment) is { Length: > 0 } home ? Path.Combine(home, ".vault-token") : string.Empty;
        return File.Exists(file) ? file : string.Empty;
    }

    private string Text(string key, string variable, string otherwise = "")
    {
        string given = settings.Text("vault." + key, environment(variable) ?? string.Empty);
        return given.Length > 0 ? given : otherwise;
    }

    private bool? Switch(string variable) => GoNumber.TryParseBool(environment(variable) ?? string.Empty, out bool on) ? on : null;
}
