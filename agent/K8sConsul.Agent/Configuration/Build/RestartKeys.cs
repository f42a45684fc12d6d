using System.Collections.Frozen;
using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Hcl;

namespace K8sConsul.Agent.Configuration;

/// <summary>Finds the keys that have changed since the agent started, and that a reload does not apply.</summary>
public static class RestartKeys
{
    /// <summary>What <see cref="ReloadPlan"/> applies, each with all keys below it. Any other key needs a restart.</summary>
    private static readonly FrozenSet<string> _reloaded = FrozenSet.Create(
        StringComparer.Ordinal,
        [
            "services", "checks", "watches", "node_meta", "config_entries", "log_level", "dns_config", "recursors", "cache",
            "discard_check_output", "raft_snapshot_interval", "raft_snapshot_threshold", "raft_trailing_logs",
            "telemetry.filter_default", "telemetry.prefix_filter",
            "limits.http_max_conns_per_client", "limits.request_limits", "limits.rpc_max_burst", "limits.rpc_max_conns_per_client",
            "limits.rpc_rate",
            "acl.tokens.agent", "acl.tokens.agent_master", "acl.tokens.agent_recovery", "acl.tokens.config_file_service_registration",
            "acl.tokens.default", "acl.tokens.dns", "acl.tokens.replication",
            "acl_agent_master_token", "acl_agent_token", "acl_replication_token", "acl_token",
            "tls", "ca_file", "ca_path", "cert_file", "key_file", "enable_agent_tls_for_checks", "server_name", "tls_cipher_suites",
            "tls_min_version", "verify_incoming", "verify_incoming_https", "verify_incoming_rpc", "verify_outgoing",
            "verify_server_hostname",
        ]);

    /// <returns>Paths such as <c>acl.default_policy</c>, in order.</returns>
    public static IReadOnlyList<string> Between(ConfigOutcome started, ConfigOutcome wanted) =>
        [.. Changed(started.Settings, wanted.Settings, prefix: string.Empty).Order(StringComparer.Ordinal)];

    private static IEnumerable<string> Changed(Settings before, Settings after, string prefix) =>
        before.Keys.Union(after.Keys, StringComparer.Ordinal)
            .Where(key => !_reloaded.Contains(prefix + key))
            .SelectMany(key => Changed(before, after, prefix, key));

    private static IEnumerable<string> Changed(Settings before, Settings after, string prefix, string key)
    {
        if ((before.Raw(key) ?? after.Raw(key)) is Settings)
        {
            return Changed(before.Section(key), after.Section(key), $"{prefix}{key}.");
        }

        return Same(before.Raw(key), after.Raw(key)) ? [] : [prefix + key];
    }

    private static bool Same(object? left, object? right) => (left, right) switch
    {
        (Settings first, Settings second) =>
            first.Keys.Union(second.Keys, StringComparer.Ordinal).All(key => Same(first.Raw(key), second.Raw(key))),
        (ConfigObject first, ConfigObject second) => OpaqueJson.Of(first) == OpaqueJson.Of(second),
        (SortedDictionary<string, object> first, SortedDictionary<string, object> second) =>
            first.Count == second.Count && first.All(pair => Same(pair.Value, second.GetValueOrDefault(pair.Key))),
        (IReadOnlyList<object> first, IReadOnlyList<object> second) =>
            first.Count == second.Count && first.Zip(second, Same).All(static isSame => isSame),
        _ => Equals(left, right),
    };
}
