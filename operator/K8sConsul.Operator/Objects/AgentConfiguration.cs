using System.Security.Cryptography;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.Entities;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>The configuration files of servers and agents.</summary>
public static class AgentConfiguration
{
    /// <summary>Node metadata with the cluster's UID. It distinguishes the DaemonSet's agents from members that run elsewhere.</summary>
    public const string ClusterMetaKey = "k8sconsul-cluster";

    // Users read these files with kubectl: a "+" should be one.
    private static readonly JsonWriterOptions s_readable = new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="layout">Whose servers.</param>
    /// <param name="expected">
    /// How many servers elect the first leader. Null: there was one. A server with an empty disk must then join those that have the data.
    /// </param>
    public static JsonObject Server(ClusterLayout layout, int? expected)
    {
        JsonObject file = Common(layout, AccessPlan.OfServers(layout.Access));
        ClusterCertificates.Configure(file, layout.ServersTls);
        file["server"] = true;
        file["retry_join"] = new JsonArray(RetryJoin(layout));
        MigrationSettings.Configure(file, layout);
        MachineObjects.Configure(file, layout);
        if (PeeringObjects.HasDedicatedPort(layout.Cluster.Spec))
        {
            file["ports"] ??= new JsonObject();
            file["ports"]!["peering"] = PeeringObjects.DedicatedPort;
        }

        if (expected is not null)
        {
            file["bootstrap_expect"] = expected;
        }

        return file;
    }

    public static JsonObject Agent(ClusterLayout layout)
    {
        JsonObject file = Common(layout, AccessPlan.OfAgents(layout.Access));
        ClusterCertificates.Configure(file, layout.AgentsTls);
        file["node_meta"] = new JsonObject { [ClusterMetaKey] = layout.Cluster.Metadata.Uid };
        IList<string>? join = layout.Cluster.Spec.Agents.Join;
        file["retry_join"] = join is { Count: > 0 } ? new JsonArray([.. join.Select(address => (JsonNode)address)]) : new JsonArray(RetryJoin(layout));
        return file;
    }

    /// <summary>Changes when the pods have to start anew to follow their configuration.</summary>
    public static string Fingerprint(JsonObject file, JsonObject? local)
    {
        // Read at the birth of a datacenter alone: a cluster that got its first leader is not restarted for it.
        var lasting = (JsonObject)file.DeepClone();
        lasting.Remove("bootstrap_expect");
        byte[] text = Encoding.UTF8.GetBytes(Text(lasting) + Text(local ?? []));
        return Convert.ToHexStringLower(SHA256.HashData(text))[..16];
    }

    public static string Text(JsonObject file)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, s_readable))
        {
            file.WriteTo(writer);
        }

        return Encoding.UTF8.GetString(buffer.ToArray()) + "\n";
    }

    private static JsonObject Common(ClusterLayout layout, AccessMode access)
    {
        ConsulClusterSpec spec = layout.Cluster.Spec;
        var file = new JsonObject
        {
            ["datacenter"] = spec.Datacenter,
            ["domain"] = spec.Domain,
            ["log_level"] = spec.LogLevel.ToUpperInvariant(),
            ["log_json"] = spec.LogJson,
            ["client_addr"] = layout.Platform.IsIPv6 ? "::" : "0.0.0.0",
            ["retry_interval"] = "2s",
        };
        if (layout.Platform.IsIPv6)
        {
            file["bind_addr"] = "::";
        }

        // On agents too: the Service of the HTTP API selects both.
        if (spec.Ui.Enabled)
        {
            file["ui_config"] = new JsonObject { ["enabled"] = true };
        }

        if (spec.Recursors is { Count: > 0 } recursors)
        {
            file["recursors"] = new JsonArray([.. recursors.Select(address => (JsonNode)address)]);
        }

        if (access != AccessMode.Off)
        {
            var acl = new JsonObject { ["enabled"] = true, ["default_policy"] = access == AccessMode.Allow ? "allow" : spec.Acl.DefaultPolicy };
            if (layout.Primary is { } primary)
            {
                // Tokens are known here also while the primary cannot be reached.
                acl["enable_token_replication"] = true;
                file["primary_datacenter"] = primary;
            }

            file["acl"] = acl;
            if (spec.Audit is { Enabled: true } audit)
            {
                file["audit"] = AuditSection.Of(audit);
            }
        }

        if (layout.Mesh is not null)
        {
            file["connect"] = new JsonObject { ["enabled"] = true };
        }

        if (spec.Metrics.Enabled)
        {
            file["telemetry"] = new JsonObject { ["prometheus_retention_time"] = spec.Metrics.RetentionTime };
        }

        return file;
    }

    /// <summary>The API knows pods before any DNS does.</summary>
    private static string RetryJoin(ClusterLayout layout) =>
        $"provider=k8s namespace={layout.Namespace} label_selector=\"{layout.Selector("server")}\"";
}
