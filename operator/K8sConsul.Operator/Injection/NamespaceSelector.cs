using System.Text.RegularExpressions;
using k8s.Models;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Injection;

/// <summary>Reads the selector that limits a mesh's injection by default. Pure.</summary>
/// <remarks>
/// All clusters share one webhook configuration, and the API server refuses all of it for one invalid selector. So this class applies
/// the API server's rules first. The CRD has most of them too, but a cluster may have been stored before it did, or before Kubernetes 1.25.
/// </remarks>
internal static partial class NamespaceSelector
{
    private const int NameLengthMax = 63;
    private const int PrefixLengthMax = 253;

    // These keep one selector near 100 KB at most. The shared configuration must fit into one object of etcd, which is 1.5 MB.
    private const int RequirementsMax = LabelSelectorSpec.RequirementsMax;
    private const int ValuesMax = 1000;

    private const string NameRule = "at most 63 letters, digits, '-', '_' and '.', with a letter or digit at both ends";

    [GeneratedRegex(@"^[a-z0-9]([-a-z0-9]*[a-z0-9])?\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex PrefixPart { get; }

    public static V1LabelSelectorRequirement[] RequirementsOf(MeshSpec mesh) =>
    [
        .. mesh.NamespaceSelector?.MatchLabels?.Select(label => Requirement(label.Key, "In", [label.Value])) ?? [],
        .. mesh.NamespaceSelector?.MatchExpressions?.Select(rule => Requirement(rule.Key, rule.Operator, rule.Values)) ?? [],
    ];

    /// <returns>The first fault and its remedy. Null if the selector is valid, or is not in use.</returns>
    public static string? WhyInvalid(MeshSpec mesh)
    {
        if (mesh.InjectByDefault != true)
        {
            return null;
        }

        V1LabelSelectorRequirement[] requirements = RequirementsOf(mesh);
        if (requirements.Length > RequirementsMax || requirements.Sum(requirement => requirement.Values?.Count ?? 0) > ValuesMax)
        {
            return $"it is too large: use at most {RequirementsMax} labels and expressions, with {ValuesMax} values in all";
        }

        return requirements.Select(WhyInvalid).FirstOrDefault(fault => fault is not null);
    }

    private static V1LabelSelectorRequirement Requirement(string key, string comparison, IList<string>? values) =>
        new() { Key = key, OperatorProperty = comparison, Values = values is { Count: > 0 } ? values : null };

    private static string? WhyInvalid(V1LabelSelectorRequirement requirement)
    {
        if (!IsKey(requirement.Key))
        {
            return $"{Quote(requirement.Key)} is not a label key: after an optional prefix such as example.com/, use {NameRule}";
        }

        // The CRD allows only these two operators, Exists and DoesNotExist.
        bool needsValues = requirement.OperatorProperty is "In" or "NotIn";
        if (needsValues && requirement.Values is null)
        {
            return $"{requirement.OperatorProperty} needs values: add some for the key {requirement.Key}";
        }

        if (!needsValues && requirement.Values is not null)
        {
            return $"{requirement.OperatorProperty} takes no values: remove those for the key {requirement.Key}";
        }

        return requirement.Values?.FirstOrDefault(value => value.Length > 0 && !IsName(value)) is { } invalid
            ? $"{Quote(invalid)} is not a label value: use {NameRule}"
            : null;
    }

    private static bool IsKey(string key) => key.Split('/') switch
    {
        [var name] => IsName(name),
        [var prefix, var name] => prefix.Length <= PrefixLengthMax && prefix.Split('.').All(PrefixPart.IsMatch) && IsName(name),
        _ => false,
    };

    private static bool IsName(string name) =>
        name.Length is > 0 and <= NameLengthMax && char.IsAsciiLetterOrDigit(name[0]) && char.IsAsciiLetterOrDigit(name[^1])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    /// <summary>The text may have any length, and the message goes into the status.</summary>
    private static string Quote(string text) =>
        text.Length <= NameLengthMax ? $"\"{text}\"" : $"\"{string.Concat(text.EnumerateRunes().Take(NameLengthMax))}...\"";
}
