using System.Globalization;
using K8sConsul.Go;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>The output of <c>connect proxy explain</c> for people.</summary>
internal static class ExplanationText
{
    /// <summary>A guard may refuse with a redirect to a login page.</summary>
    public static bool IsRefused(Explanation explanation) =>
        explanation.Status >= 400 || explanation.Guards.Any(static guard => guard.Status > 0);

    public static string Format(Explanation explanation)
    {
        List<string> lines = [ResultOf(explanation)];
        AddLine(lines, "Location", explanation.Location);
        AddLine(lines, "Listener", explanation.Listener);
        AddLine(lines, "Route", explanation.Rule is { } rule ? $"{explanation.Route}, rule {rule}" : explanation.Route);
        ProxyStatusText.AddTable(lines, ["Guard", "Of", "Verdict"], explanation.Guards.Select(GuardRow));
        ProxyStatusText.AddTable(lines, ["Weight", "Destination", "Host", "Path"], explanation.Destinations.Select(DestinationRow));
        return string.Join('\n', lines.Select(PrintableText.Line));
    }

    private static string ResultOf(Explanation explanation)
    {
        if (IsRefused(explanation))
        {
            return $"Refused with status {explanation.Status}: {explanation.Cause}";
        }

        return explanation.Status == 0 ? "Forwarded" : $"Answered by the gateway with status {explanation.Status}";
    }

    private static void AddLine(List<string> lines, string name, string value)
    {
        if (value.Length > 0)
        {
            lines.Add($"{name}: {value}");
        }
    }

    /// <summary>A cause begins with the guard's owner, which has a column of its own.</summary>
    private static string[] GuardRow(GuardVerdict guard)
    {
        bool namesOwner = guard.Cause.StartsWith(guard.Owner, StringComparison.Ordinal);
        string cause = namesOwner ? guard.Cause[guard.Owner.Length..].TrimStart(':', ' ') : guard.Cause;
        return [guard.Kind, guard.Owner, guard.Status == 0 ? "passed" : $"{guard.Status}: {cause}"];
    }

    private static string[] DestinationRow(ExplainedDestination destination) =>
    [
        destination.Weight.ToString("0.##", CultureInfo.InvariantCulture) + "%",
        destination.Problem.Length > 0 ? $"fails: {destination.Problem}" : string.Join(", then ", destination.Targets),
        destination.Host,
        destination.Path,
    ];
}
