using System.Text.Json;

namespace K8sConsul.Kubernetes.Resources;

/// <summary>One line of a watch.</summary>
internal sealed record WatchEvent
{
    /// <summary><c>ADDED</c>, <c>MODIFIED</c>, <c>DELETED</c>, <c>BOOKMARK</c> or <c>ERROR</c>.</summary>
    public string Type { get; set; } = string.Empty;

    /// <summary>The watched object, or a <see cref="Status"/> for an error.</summary>
    public JsonElement Object { get; set; }
}
