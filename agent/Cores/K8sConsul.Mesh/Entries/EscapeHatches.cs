namespace K8sConsul.Mesh;

/// <summary>
/// The keys of a <c>Config</c> that replace Envoy's listeners and clusters, including their TLS settings and authorization filters. Our
/// proxy cannot enforce them. Consul reads these keys in any case, so they are matched in any case (CVE-2026-105608).
/// </summary>
public static class EscapeHatches
{
    /// <summary>Those of a proxy, which concern the calls to its service.</summary>
    public static IReadOnlyList<string> Inbound { get; } = ["envoy_public_listener_json", "envoy_local_cluster_json"];

    /// <summary>Those of an upstream.</summary>
    public static IReadOnlyList<string> Outbound { get; } = [ConfigKeys.EnvoyListenerJson, ConfigKeys.EnvoyClusterJson];

    /// <returns>The first of <paramref name="keys"/> that has a value, or null.</returns>
    public static string? Find(IEnumerable<string> keys, IReadOnlyDictionary<string, object?> config) => keys.FirstOrDefault(key =>
        config.Any(pair => pair.Key.Equals(key, StringComparison.OrdinalIgnoreCase) && !MeshTree.IsZero(pair.Value)));
}
