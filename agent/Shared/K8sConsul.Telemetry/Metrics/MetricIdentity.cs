namespace K8sConsul.Metrics;

public readonly record struct MetricLabel(string Name, string Value);

/// <summary>
/// The full name of a metric, including prefix and host, and its labels. Metrics with the same name have different labels.
/// </summary>
public sealed class MetricIdentity
{
    /// <param name="prefix">Empty, or with a dot at its end.</param>
    internal MetricIdentity(string prefix, string name, ReadOnlySpan<MetricLabel> labels)
    {
        BaseName = name;
        Name = (prefix + name).Replace(' ', '_');
        Labels = labels.ToArray();
        Key = Labels.Count == 0 ? Name : Name + string.Concat(Labels.Select(label => $";{label.Name}={label.Value}")).Replace(' ', '_');
    }

    /// <summary>The dotted name. Spaces are replaced by underscores, as in go-metrics.</summary>
    public string Name { get; }

    /// <summary>The name without prefix and host, as its owner gave it.</summary>
    public string BaseName { get; }

    public IReadOnlyList<MetricLabel> Labels { get; }

    /// <summary>The name and labels in the form by which go-metrics sorts its output.</summary>
    public string Key { get; }

    public override string ToString() => Key;
}
