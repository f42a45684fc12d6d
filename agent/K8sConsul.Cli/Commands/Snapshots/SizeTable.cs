using System.Globalization;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Cli.Commands.Snapshots;

/// <summary>The number and size of records by name, largest first.</summary>
internal sealed class SizeTable
{
    private static readonly string[] _units = ["B", "KB", "MB", "GB", "TB"];

    private readonly Dictionary<string, (long Count, long Bytes)> _rows = new(StringComparer.Ordinal);

    public long TotalBytes => _rows.Values.Sum(static row => row.Bytes);

    private IEnumerable<KeyValuePair<string, (long Count, long Bytes)>> Sorted =>
        _rows.OrderByDescending(static row => row.Value.Bytes).ThenBy(static row => row.Key, StringComparer.Ordinal);

    public void Add(string name, long bytes)
    {
        (long count, long sum) = _rows.GetValueOrDefault(name);
        _rows[name] = (count + 1, sum + bytes);
    }

    public string Format(string heading)
    {
        const string Rule = " ----\t----\t----\n";
        string rows = string.Concat(Sorted.Select(static row =>
            EscapedText.Of($" {row.Key}\t{row.Value.Count}\t{Size(row.Value.Bytes)}\n")));
        return TabWriter.Format($" {heading}\tCount\tSize\n{Rule}{rows}{Rule} Total\t\t{Size(TotalBytes)}");
    }

    public void Write(GoJsonWriter json)
    {
        json.BeginArray();
        foreach ((string name, (long count, long bytes)) in Sorted)
        {
            json.BeginObject();
            json.Name("Name"u8);
            json.String(name);
            json.Name("Sum"u8);
            json.Number(bytes);
            json.Name("Count"u8);
            json.Number(count);
            json.EndObject();
        }

        json.EndArray();
    }

    private static string Size(long bytes)
    {
        int unit = Math.Min((int)long.Log2(bytes) / 10, _units.Length - 1);
        return string.Create(CultureInfo.InvariantCulture, $"{bytes / Math.Pow(1024, unit):0.#}{_units[unit]}");
    }
}
