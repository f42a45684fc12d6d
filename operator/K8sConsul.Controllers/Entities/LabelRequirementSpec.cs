using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

[Rule(
    $"self.key.matches('{LabelSelectorSpec.KeyPattern}') && !self.key.matches('{LabelSelectorSpec.LongPrefix}')",
    LabelSelectorSpec.KeyRule)]
[Rule(
    "(self.operator == 'In' || self.operator == 'NotIn') == (has(self.values) && size(self.values) > 0)",
    "In and NotIn need values, and Exists and DoesNotExist take none")]
public sealed class LabelRequirementSpec
{
    /// <summary>The name of the label.</summary>
    [JsonPropertyName("key")]
    [Required]
    [Length(1, 317)]
    public string Key { get; set; } = "";

    /// <summary>How the label is compared with the values.</summary>
    [JsonPropertyName("operator")]
    [Required]
    [OneOf("In", "NotIn", "Exists", "DoesNotExist")]
    public string Operator { get; set; } = "";

    /// <summary>The values for In and NotIn.</summary>
    [JsonPropertyName("values")]
    [Pattern(LabelSelectorSpec.ValuePattern)]
    public IList<string>? Values { get; set; }
}
