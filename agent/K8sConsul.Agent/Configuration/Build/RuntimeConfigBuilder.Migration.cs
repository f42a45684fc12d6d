using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Configuration;

/// <summary>The section <c>migration</c>.</summary>
internal sealed partial class RuntimeConfigBuilder
{
    private const int MigrationSourcesMax = 16;

    private static bool IsOrigin(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
        && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" };

    private MigrationConfig Migration()
    {
        Settings section = _settings.Section("migration");
        var config = new MigrationConfig
        {
            Source = Flag("server") ? [.. section.Texts("source")] : [],
            TokenFile = section.Text("token_file") ?? string.Empty,
            TlsServerName = section.Text("tls_server_name") ?? string.Empty,
        };
        if (config.IsEnabled)
        {
            CheckMigration(config);
        }
        else if (section.Keys.Any())
        {
            _warnings.Add("migration has an effect only on a server, and only with migration.source");
        }

        return config;
    }

    private void CheckMigration(MigrationConfig config)
    {
        if (config.Source.Count > MigrationSourcesMax || !config.Source.All(IsOrigin))
        {
            Mistakes.Add($"migration.source must be at most {MigrationSourcesMax} URLs without a path, such as https://10.0.0.1:8501");
        }

        if (_settings.Texts("retry_join_wan").Count + _settings.Texts("start_join_wan").Count > 0)
        {
            Mistakes.Add("migration cannot be used with retry_join_wan or start_join_wan: HashiCorp's datacenters would call this server");
        }

        bool hasAcls = _settings.Section("acl").Flag("enabled") == true || Text("acl_datacenter").Length > 0;
        if (config.TokenFile.Length == 0 && hasAcls)
        {
            Mistakes.Add("migration.token_file is required with ACLs");
        }

        if (_settings.Raw("max_format_version") is long and > 0 and < (long)FormatVersion.Release24)
        {
            Mistakes.Add($"migration needs format version {FormatVersion.Release24.ToNumber()}; remove max_format_version");
        }

        // The CA runs while the servers relay, and would change the mounts that HashiCorp's servers still use.
        if (_settings.Section("auto_encrypt").Flag("allow_tls") == true && _settings.Section("connect").Text("ca_provider") == "vault")
        {
            Mistakes.Add("migration with auto_encrypt needs the built-in CA; remove connect.ca_provider, which the switch copies");
        }
    }
}
