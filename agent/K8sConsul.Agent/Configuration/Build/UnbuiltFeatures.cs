using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Hcl;

namespace K8sConsul.Agent.Configuration;

/// <summary>
/// The tables of keys whose feature this build has not got. None is ignored in silence: where the user of the agent would miss the feature, the
/// key is refused, and where everything else works without it, there is a warning. A value that asks for nothing (false, empty, the
/// default) passes. Take a row out when its feature arrives.
/// </summary>
internal static class UnbuiltFeatures
{
    private const string OtherProviders = "other providers than aws and k8s (exec= can query any cloud)";
    private const string OldTls = "TLS before 1.2";
    private const string Curves = "a choice of the curves for TLS";
    private const string UiMetrics = "metrics in the web UI";

    private static readonly Row[] _missed =
    [
        new("auto_config.authorization.enabled", "auto-config", Asks),
        new("auto_config.enabled", "auto-config", Asks),
        new("cloud", "HashiCorp's cloud service", Asks),
        new("connect.enable_mesh_gateway_wan_federation", "mesh gateways", Asks),
        new("experiments", "experiments", Asks),
        new("partition", "admin partitions", value => value is not ("" or "default")),
        new("primary_gateways", "mesh gateways", Asks),
        new("retry_join", OtherProviders, AsksForOtherProvider),
        new("retry_join_wan", OtherProviders, AsksForOtherProvider),
        new("start_join", OtherProviders, AsksForOtherProvider),
        new("start_join_wan", OtherProviders, AsksForOtherProvider),
        new("telemetry.circonus_api_token", "telemetry to Circonus", Asks),
        new("telemetry.circonus_submission_url", "telemetry to Circonus", Asks),
    ];

    /// <summary>The agent does all else without these. Test harnesses, charts and tutorials set them for everybody.</summary>
    private static readonly Row[] _spared =
    [
        new("enable_debug", "Go's profiles below /debug/pprof", Asks),
        new("feature_gates", "feature gates", Asks),
        new("license_path", "Consul Enterprise", Asks),
        new("log_sublevels", "log levels by part", Asks),
        new("performance.enable_xds_load_balancing", "xDS", Asks),
        new("raft_boltdb", "BoltDB, as it has a log store of its own", Asks),
        new("raft_logstore.backend", "another log store than its own", value => value is not ("" or "default" or "wal")),
        new("raft_logstore.boltdb", "BoltDB, as it has a log store of its own", Asks),
        new("raft_logstore.disable_log_cache", "settings of the log store", Asks),
        new("raft_logstore.verification.enabled", "verification of the log store", Asks),
        new("raft_logstore.wal", "settings of the log store", Asks),
        new("raft_protocol", "this Raft protocol version (it speaks 3)", value => value is 1L or 2L),
        new("reporting", "reports on its use", Asks),
        new("snapshot_agent", "the snapshot agent (servers save snapshots with backup.path)", Asks),
        new("tls.defaults.tls_ecdh_curves", Curves, Asks),
        new("tls.grpc.tls_ecdh_curves", Curves, Asks),
        new("tls.https.tls_ecdh_curves", Curves, Asks),
        new("tls.internal_rpc.tls_ecdh_curves", Curves, Asks),
        new("tls.defaults.tls_min_version", OldTls, AsksForOldTls),
        new("tls.grpc.tls_min_version", OldTls, AsksForOldTls),
        new("tls.https.tls_min_version", OldTls, AsksForOldTls),
        new("tls_min_version", OldTls, AsksForOldTls),
        new("tls_prefer_server_cipher_suites", "an order of cipher suites that the server decides", Asks),
        new("ui_config.dashboard_url_templates", "links to dashboards in the web UI", Asks),
        new("ui_config.metrics_provider", UiMetrics, value => value is not ("" or "prometheus")),
        new("ui_config.metrics_provider_files", UiMetrics, Asks),
        new("ui_config.metrics_provider_options_json", UiMetrics, Asks),
        new("ui_config.metrics_proxy", UiMetrics, Asks),
    ];

    /// <summary>Keys of a proxy's upstreams, refused as those of <see cref="_missed"/>.</summary>
    private static readonly Row[] _upstreamRows =
    [
        new("destination_partition", "admin partitions", value => value is not ("" or "default")),
    ];

    /// <summary>One warning for each feature that is asked for and can be done without.</summary>
    public static IEnumerable<string> SparedIn(Settings settings)
    {
        return _spared.Where(row => row.IsAskedFor(settings))
            .DistinctBy(row => row.Missing, StringComparer.Ordinal)
            .Select(row => $"{row.Path}: this build does not implement {row.Missing} yet; the agent runs without it");
    }

    /// <summary>One line for each refused key. Null when everything that is asked for exists, or can be done without.</summary>
    public static string? MissedIn(Settings settings)
    {
        string[] lines =
        [
            .. Refusals(settings, string.Empty, _missed),
            .. settings.Sections("services").SelectMany((service, i) => MissedInService(service, $"services[{i}].")),
        ];
        return lines.Length > 0 ? string.Join('\n', lines) : null;
    }

    public static IEnumerable<string> MissedInService(Settings service, string prefix) => service.Section("proxy").Sections("upstreams")
        .SelectMany((upstream, i) => Refusals(upstream, $"{prefix}proxy.upstreams[{i}].", _upstreamRows));

    private static IEnumerable<string> Refusals(Settings settings, string prefix, Row[] rows) => rows
        .Where(row => row.IsAskedFor(settings))
        .Select(row => $"{prefix}{row.Path}: this build does not implement {row.Missing} yet; remove the key");

    /// <summary>A dot parts a section from its key.</summary>
    private static object? ValueAt(Settings settings, string path)
    {
        int dot = path.IndexOf('.', StringComparison.Ordinal);
        return dot < 0 ? settings.Raw(path) : ValueAt(settings.Section(path[..dot]), path[(dot + 1)..]);
    }

    /// <summary>True, a text, or anything with something in it.</summary>
    private static bool Asks(object value)
    {
        return value switch
        {
            bool flag => flag,
            string text => text.Length > 0,
            long number => number != 0,
            double number => number != 0,
            List<string> list => list.Count > 0,
            List<object> list => list.Count > 0,
            SortedDictionary<string, object> map => map.Count > 0,
            ConfigObject tree => tree.Keys.Count > 0,
            Settings section => section.Keys.Any(key => Asks(section.Raw(key)!)),
            _ => throw new System.Diagnostics.UnreachableException(),
        };
    }

    private static bool AsksForOldTls(object value) => value is string name && TlsVersion.IsOutdated(name);

    /// <summary>An entry that is not well formed is told by the attempt to join, as Consul does.</summary>
    private static bool AsksForOtherProvider(object value)
    {
        return value is List<string> entries
            && entries.Exists(static entry => JoinEntry.ProviderOf(entry, out _) is not (null or "k8s" or AwsArguments.Provider));
    }

    private sealed record Row(string Path, string Missing, Predicate<object> Asks)
    {
        public bool IsAskedFor(Settings settings)
        {
            return ValueAt(settings, Path) is { } value && Asks(value);
        }
    }
}
