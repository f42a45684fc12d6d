using System.Text.Json.Serialization;

namespace K8sConsul.Contracts.Model;

/// <summary>A retention rule: how much history the keys with a prefix have. The rule with the longest prefix decides.</summary>
public sealed class KvRetentionEntry
{
    public string Prefix { get; set; } = string.Empty;

    public string Description { get; set; } = string.Empty;

    /// <summary>The earlier versions that are kept for each key. Zero excludes the prefix from a rule for a shorter one.</summary>
    public int Versions { get; set; }

    /// <summary>How long a version is kept after it was replaced, as a Go duration. <c>0s</c> is no limit.</summary>
    public string MaxAge { get; set; } = string.Empty;

    /// <summary>The limit of <see cref="Bytes"/>. The oldest versions are dropped first.</summary>
    public long MaxBytes { get; set; }

    /// <summary>The size of all earlier versions under this rule.</summary>
    public long Bytes { get; set; }

    /// <summary>The lowest index for which it is known which keys existed.</summary>
    public ulong CompleteFrom { get; set; }

    public ulong CreateIndex { get; set; }

    public ulong ModifyIndex { get; set; }
}

/// <summary>The settings of a <see cref="KvRetentionEntry"/>. Null takes the server's default, and not the rule's present value.</summary>
public sealed class KvRetentionRequest
{
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Description { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? Versions { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? MaxAge { get; set; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? MaxBytes { get; set; }
}
