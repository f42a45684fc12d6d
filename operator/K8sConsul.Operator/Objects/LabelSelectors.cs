using k8s.Models;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Objects;

internal static class LabelSelectors
{
    public static bool Selects(this LabelSelectorSpec selector, V1ObjectMeta metadata) =>
        (selector.MatchLabels?.All(label => metadata.Label(label.Key) == label.Value) ?? true)
        && (selector.MatchExpressions ?? []).All(rule => (rule.Operator, metadata.Label(rule.Key)) switch
        {
            ("In", { } value) => rule.Values?.Contains(value) == true,
            ("NotIn", var value) => value is null || rule.Values?.Contains(value) != true,
            ("Exists", not null) or ("DoesNotExist", null) => true,
            _ => false,
        });
}
