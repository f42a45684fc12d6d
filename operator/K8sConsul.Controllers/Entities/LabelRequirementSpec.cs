using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

public sealed class LabelRequirementSpec
{
    /// <summary>The name of the label.</summary>
    [JsonPropertyName("key")]
    [Required]
    public string Key { get; set; } = "";

    /// <summary>How the label is compared with the values.</summary>
    [JsonPropertyName("operator")]
    [Required]
    [OneOf("In", "NotIn", "Exists", "DoesNotExist")]
    public string Operator { get; set; } = "";

    /// <summary>The values for In and NotIn.</summary>
    [JsonPropertyName("values")]
    public IList<string>? Values { get; set; }
}
