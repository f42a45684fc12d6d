namespace K8sConsul.Cli.Commands.Migration;

internal enum Severity
{
    /// <summary>The migration cannot go ahead.</summary>
    Blocker,

    /// <summary>Something is dropped or stops working. The user may accept that.</summary>
    Loss,

    /// <summary>The data carries over, but the user may have to act.</summary>
    Note,
}

/// <summary>What a migration has to tell the user. No line contains a secret or the value of a key.</summary>
internal sealed class Findings
{
    private readonly HashSet<(Severity Severity, string Text)> _all = [];

    public IEnumerable<string> Lines => _all
        .OrderBy(static finding => finding.Severity)
        .ThenBy(static finding => finding.Text, StringComparer.Ordinal)
        .Select(static finding => $"{finding.Severity}: {finding.Text}");

    public bool Has(Severity severity) => _all.Any(finding => finding.Severity == severity);

    public void Add(Severity severity, string text) => _all.Add((severity, text));

    public void Add(Severity severity, ItemId item, string text) => Add(severity, $"{item}: {text}");
}
