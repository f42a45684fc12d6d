using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

/// <summary>A label selector of Kubernetes, with the descriptions that the CRD needs.</summary>
[Rule(
    $"!has(self.matchLabels) || self.matchLabels.all(key, key.matches('{KeyPattern}') && !key.matches('{LongPrefix}'))", KeyRule)]
public sealed class LabelSelectorSpec
{
    public const int RequirementsMax = 100;

    internal const string KeyPattern = "^(" + PrefixPart + "([.]" + PrefixPart + ")*/)?" + Name + "$";
    internal const string ValuePattern = "^(" + Name + ")?$";
    internal const string LongPrefix = "^[^/]{254}";
    internal const string KeyRule = "a label key is an optional prefix such as example.com/, and at most 63 letters, digits, '-', '_' "
        + "and '.', with a letter or digit at both ends";

    private const string PrefixPart = "[a-z0-9]([-a-z0-9]*[a-z0-9])?";
    private const string Name = "[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?";

    /// <summary>Labels that must have these values.</summary>
    [JsonPropertyName("matchLabels")]
    [AtMost(RequirementsMax)]
    [Pattern(ValuePattern)]
    public IDictionary<string, string>? MatchLabels { get; set; }

    /// <summary>Requirements that must all be met.</summary>
    [JsonPropertyName("matchExpressions")]
    [AtMost(RequirementsMax)]
    public IList<LabelRequirementSpec>? MatchExpressions { get; set; }
}
