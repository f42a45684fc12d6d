using System.Text;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>The labels that <c>envoy_stats_tags</c> adds to every metric.</summary>
/// <remarks>They are added to the exported text, because they arrive with the configuration, when the metrics exist already.</remarks>
internal sealed class StatsTags
{
    private const int TagsMax = 32;
    private const int TagLengthMax = 512;

    private readonly (string Name, string Value)[] _labels;

    private StatsTags((string Name, string Value)[] labels) => _labels = labels;

    public static StatsTags None { get; } = new([]);

    /// <param name="tags">Each is <c>name=value</c>, or a name, whose value is then 1 as in Consul.</param>
    public static StatsTags Parse(IReadOnlyList<string> tags, ICollection<string> warnings)
    {
        if (tags.Count == 0)
        {
            return None;
        }

        (string Name, string Value)[] valid = [.. tags.Where(IsValid).Take(TagsMax).Select(LabelOf)];
        if (valid.Length < tags.Count)
        {
            warnings.Add(
                $"envoy_stats_tags: use at most {TagsMax} tags, each of up to {TagLengthMax} characters and with a letter first; "
                + "the names le and quantile are reserved");
        }

        return new StatsTags([.. valid.DistinctBy(static label => label.Name, StringComparer.Ordinal)]);
    }

    /// <param name="metrics">In Prometheus' text format, as this process wrote it.</param>
    public byte[] AddTo(ReadOnlySpan<byte> metrics) => _labels.Length == 0
        ? metrics.ToArray()
        : Encoding.UTF8.GetBytes(string.Join('\n', Encoding.UTF8.GetString(metrics).Split('\n').Select(AddToLine)));

    /// <summary>Prometheus reserves two names for the samples of histograms and summaries.</summary>
    private static bool IsValid(string tag) =>
        tag.Length is > 0 and <= TagLengthMax && char.IsAsciiLetter(tag[0]) && LabelOf(tag).Name is not ("le" or "quantile");

    private static (string Name, string Value) LabelOf(string tag)
    {
        string[] parts = tag.Split('=', 2);
        string name = string.Concat(parts[0].Select(static letter => char.IsAsciiLetterOrDigit(letter) ? letter : '_'));
        var value = new StringBuilder(parts.ElementAtOrDefault(1) ?? "1");
        return (name, value.Replace(@"\", @"\\").Replace("\"", "\\\"").Replace("\n", @"\n").ToString());
    }

    private static bool HasLabel(string line, string name) =>
        line.Contains($"{{{name}=\"", StringComparison.Ordinal) || line.Contains($",{name}=\"", StringComparison.Ordinal);

    /// <summary>A sample's own label wins: with a name twice, Prometheus would refuse the whole text.</summary>
    private string AddToLine(string line)
    {
        int nameEnd = line.AsSpan().IndexOfAny('{', ' ');
        if (nameEnd < 0 || line[0] == '#')
        {
            return line;
        }

        string added = string.Join(
            ',', _labels.Where(label => !HasLabel(line, label.Name)).Select(static label => $"{label.Name}=\"{label.Value}\""));
        if (added.Length == 0)
        {
            return line;
        }

        return line[nameEnd] == '{' ? line.Insert(nameEnd + 1, added + ",") : line.Insert(nameEnd, $"{{{added}}}");
    }
}
