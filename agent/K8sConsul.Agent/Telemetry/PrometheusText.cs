using System.Buffers;
using System.Globalization;
using System.Text;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Metrics;

namespace K8sConsul.Agent.Telemetry;

/// <summary>Prometheus' text format 0.0.4: families by name, in each the metrics by their labels.</summary>
internal static class PrometheusText
{
    private static readonly SearchValues<char> _nameCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_:");

    private static readonly MetricLabel[] _quantiles =
        Array.ConvertAll(Ranks.ToArray(), static rank => new MetricLabel("quantile", rank.ToString(CultureInfo.InvariantCulture)));

    /// <summary>The quantiles of summaries.</summary>
    public static ReadOnlySpan<double> Ranks => [0.5, 0.9, 0.99];

    public static byte[] Write(MetricsTotals totals, IEnumerable<ProcessFigure> process)
    {
        var families = new SortedDictionary<string, Family>(StringComparer.Ordinal);
        foreach (TotalValue counter in totals.Counters)
        {
            Add(families, counter.Identity, "counter", (text, name, labels) => Line(text, name, labels, counter.Value.Sum));
        }

        foreach (GaugeValue gauge in totals.Gauges)
        {
            Add(families, gauge.Identity, "gauge", (text, name, labels) => Line(text, name, labels, gauge.Value));
        }

        foreach (TotalValue sample in totals.Samples)
        {
            Add(families, sample.Identity, "summary", (text, name, labels) => Summary(text, name, labels, sample));
        }

        foreach (ProcessFigure figure in process)
        {
            Family family = FamilyOf(families, figure.Name, figure.Type, figure.Help);
            family.Metrics.Add((figure.Labels, (text, name, labels) => Line(text, name, labels, figure.Value)));
        }

        // One string for all families would be a large object, which only a full collection frees.
        using var all = new PooledBuffer();
        var lines = new StringBuilder();
        foreach ((string name, Family family) in families)
        {
            lines.Clear();
            lines.Append("# HELP ").Append(name).Append(' ').Append(Escape(family.Help)).Append('\n');
            lines.Append("# TYPE ").Append(name).Append(' ').Append(family.Type).Append('\n');
            family.Metrics.Sort(static (a, b) => Compare(a.Labels, b.Labels));
            foreach ((MetricLabel[] labels, Action<StringBuilder, string, MetricLabel[]> write) in family.Metrics)
            {
                write(lines, name, labels);
            }

            Encoding.UTF8.GetBytes(lines.ToString(), all);
        }

        return all.Span.ToArray();
    }

    /// <summary>Letters keep their case, and colons stay.</summary>
    /// <remarks>Consul replaces only five characters. Any other, as in a host's name, would make Prometheus refuse the answer.</remarks>
    internal static string NameOf(string dotted)
    {
        string name = dotted.Replace('.', '_');
        if (name.AsSpan().ContainsAnyExcept(_nameCharacters))
        {
            name = string.Concat(name.Select(static c => _nameCharacters.Contains(c) ? c : '_'));
        }

        return name.Length == 0 || char.IsAsciiDigit(name[0]) ? "_" + name : name;
    }

    private static void Add(
        SortedDictionary<string, Family> families, MetricIdentity identity, string type, Action<StringBuilder, string, MetricLabel[]> write)
    {
        string name = NameOf(identity.Name);
        Family family = FamilyOf(families, name, type, MetricHelp.Of(identity.BaseName) ?? name);

        // Two dotted names may meet in one, and Prometheus refuses a name with two types: the first wins.
        if (string.Equals(family.Type, type, StringComparison.Ordinal))
        {
            MetricLabel[] labels = [.. identity.Labels.Select(l => l with { Name = NameOf(l.Name) }).OrderBy(l => l.Name, StringComparer.Ordinal)];
            family.Metrics.Add((labels, write));
        }
    }

    private static Family FamilyOf(SortedDictionary<string, Family> families, string name, string type, string help)
    {
        if (!families.TryGetValue(name, out Family? family))
        {
            families.Add(name, family = new Family(type, help, []));
        }

        return family;
    }

    private static void Summary(StringBuilder text, string name, MetricLabel[] labels, in TotalValue sample)
    {
        for (int i = 0; i < sample.Quantiles.Length; i++)
        {
            Line(text, name, [.. labels, _quantiles[i]], sample.Quantiles[i]);
        }

        Line(text, name + "_sum", labels, sample.Value.Sum);
        Line(text, name + "_count", labels, sample.Value.Count);
    }

    private static void Line(StringBuilder text, string name, MetricLabel[] labels, double value)
    {
        text.Append(name);
        for (int i = 0; i < labels.Length; i++)
        {
            string escaped = Escape(labels[i].Value).Replace("\"", "\\\"", StringComparison.Ordinal);
            text.Append(i == 0 ? '{' : ',').Append(labels[i].Name).Append("=\"").Append(escaped).Append('"');
        }

        text.Append(labels.Length > 0 ? "} " : " ").Append(GoNumber.Shortest(value)).Append('\n');
    }

    private static string Escape(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\n", "\\n", StringComparison.Ordinal);

    /// <summary>Fewer labels first, then by their values: the order of Prometheus' own client.</summary>
    private static int Compare(MetricLabel[] a, MetricLabel[] b)
    {
        if (a.Length != b.Length)
        {
            return a.Length.CompareTo(b.Length);
        }

        for (int i = 0; i < a.Length; i++)
        {
            int order = string.CompareOrdinal(a[i].Value, b[i].Value);
            if (order != 0)
            {
                return order;
            }
        }

        return 0;
    }

    private sealed record Family(string Type, string Help, List<(MetricLabel[] Labels, Action<StringBuilder, string, MetricLabel[]> Write)> Metrics);
}
