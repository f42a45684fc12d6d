using System.Text.Json.Nodes;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Objects;

/// <summary>Turns <c>spec.audit</c> into the setting of servers and agents. An image before 2.3 ignores it with a warning.</summary>
internal static class AuditSection
{
    /// <summary>What Kubernetes, Prometheus and our own programs send every few seconds.</summary>
    private static readonly string[] _routine =
    [
        "GET /v1/status/", "GET /v1/agent/metrics", "PUT /v1/agent/connect/report", "PUT /v1/agent/registrator/report",
        "PUT /v1/operator/controller-report",
    ];

    /// <exception cref="ReconcileException">An exclusion is invalid, and would turn the audit log off.</exception>
    public static JsonObject Of(AuditSpec spec)
    {
        var sink = new JsonObject
        {
            ["type"] = "file",
            ["format"] = "json",
            ["path"] = "/dev/stdout",
            ["delivery_guarantee"] = "best-effort",
            ["exclude"] = new JsonArray([.. _routine.Concat(spec.Exclude ?? []).Select(static item => (JsonNode)Validated(item))]),
        };
        return new JsonObject { ["enabled"] = true, ["sink"] = new JsonObject { ["stdout"] = sink } };
    }

    private static string Validated(string item) =>
        item.StartsWith('/') || item.Split(' ', 2) is ["GET" or "HEAD" or "PUT" or "POST" or "DELETE" or "OPTIONS", ['/', ..]]
            ? item
            : throw ReconcileException.InvalidSpec($"audit.exclude: \"{item}\" must have the form \"GET /v1/health/\" or \"/v1/health/\"");
}
