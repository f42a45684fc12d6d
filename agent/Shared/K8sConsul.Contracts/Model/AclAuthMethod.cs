using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace K8sConsul.Contracts.Model;

/// <summary>An auth method of <c>/v1/acl/auth-method</c>, and its entry in <c>/v1/acl/auth-methods</c>: how somebody else's credentials become a token.</summary>
public sealed class AclAuthMethod
{
    /// <summary>How long its tokens live, a Go duration; null for ever.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? MaxTokenTTL { get; set; }

    public string Name { get; set; } = string.Empty;

    /// <summary><c>kubernetes</c> or <c>jwt</c>.</summary>
    public string Type { get; set; } = string.Empty;

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? DisplayName { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Description { get; set; }

    /// <summary><c>local</c> or <c>global</c>; null is local.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TokenLocality { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? TokenNameFormat { get; set; }

    /// <summary>Its members depend on the type; absent from listings.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JsonObject? Config { get; set; }

    public ulong CreateIndex { get; set; }

    public ulong ModifyIndex { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Namespace { get; set; }
}
