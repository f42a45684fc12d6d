using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

/// <summary>A label selector of Kubernetes, with the descriptions that the CRD needs.</summary>
public sealed class LabelSelectorSpec
{
    /// <summary>Labels that must have these values.</summary>
    [JsonPropertyName("matchLabels")]
    public IDictionary<string, string>? MatchLabels { get; set; }

    /// <summary>Requirements that must all be met.</summary>
    [JsonPropertyName("matchExpressions")]
    public IList<LabelRequirementSpec>? MatchExpressions { get; set; }
}
