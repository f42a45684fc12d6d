using System.Globalization;
using K8sConsul.Benchmarks.Scenarios;
using K8sConsul.Benchmarks.Scenarios.Breadth;

namespace K8sConsul.Benchmarks.Report;

/// <summary>Sums up the rows <c>breadth-…</c> by our CPU time as a multiple of Consul's, which is the inverse of their ratio.</summary>
internal static class BreadthSummary
{
    /// <returns>A paragraph that follows an empty line, or an empty string if no such row has both figures.</returns>
    public static string Format(Results results)
    {
        List<(string Name, double Multiple)> rows =
        [
            .. results.Rows
                .Where(static row => row.Row.Name.StartsWith(BreadthScenario.Prefix, StringComparison.Ordinal))
                .Select(static row => (row.Row.Name, Multiple: 1 / row.RatioTo(row.Real)))
                .Where(static row => !double.IsNaN(row.Multiple))
                .OrderByDescending(static row => row.Multiple),
        ];
        if (rows.Count == 0)
        {
            return string.Empty;
        }

        double median = ResultRow.Median([.. rows.Select(static row => new Figure(row.Multiple))], static figure => figure.Value);
        string[] above = [.. rows.Where(static row => row.Multiple > 1).Select(static row => $"{row.Name} {Number(row.Multiple)}")];
        return $"\nOur CPU time as a multiple of Consul's, in {rows.Count} operations: the median is {Number(median)}. "
            + $"Above 1: {(above.Length == 0 ? "none" : string.Join(", ", above))}.\n";
    }

    private static string Number(double value) => value.ToString("0.00", CultureInfo.InvariantCulture);
}
