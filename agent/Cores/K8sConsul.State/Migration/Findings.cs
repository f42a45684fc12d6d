using System.Security.Cryptography;
using System.Text;

namespace K8sConsul.State.Migration;

public enum Severity
{
    /// <summary>The migration cannot go ahead.</summary>
    Blocker,

    /// <summary>Something is dropped or stops working. The user may accept that.</summary>
    Loss,

    /// <summary>The data carries over, but the user may have to act.</summary>
    Note,
}

/// <param name="Text">Contains no secret, and no value of a key.</param>
/// <param name="Item">What the finding is about, if that is one stored item.</param>
public sealed record Finding(Severity Severity, string Text, ItemId? Item)
{
    private const int IdBytes = 5;

    /// <summary>Users accept a loss by this ID. It depends only on the text, so it is the same in each run.</summary>
    public string Id => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Text)), 0, IdBytes);

    public override string ToString() => $"{Severity}: {Text}";
}

/// <summary>What a migration or a restore has to tell the user.</summary>
/// <param name="countMax">How many findings of each severity are kept.</param>
public sealed class Findings(int countMax = int.MaxValue)
{
    private readonly Dictionary<Severity, HashSet<Finding>> _bySeverity = new()
    {
        [Severity.Blocker] = [],
        [Severity.Loss] = [],
        [Severity.Note] = [],
    };

    /// <summary>The most severe first.</summary>
    public IEnumerable<Finding> All => _bySeverity.Values
        .SelectMany(static findings => findings)
        .OrderBy(static finding => finding.Severity)
        .ThenBy(static finding => finding.Text, StringComparer.Ordinal);

    public IEnumerable<string> Lines => All.Select(static finding => finding.ToString());

    /// <summary>Whether there were more findings than are kept.</summary>
    public bool IsTruncated { get; private set; }

    public bool Has(Severity severity) => _bySeverity[severity].Count > 0;

    public void Add(Severity severity, string text) => Add(new Finding(severity, text, Item: null));

    public void Add(Severity severity, ItemId item, string text) => Add(new Finding(severity, $"{item}: {text}", item));

    private void Add(Finding finding)
    {
        HashSet<Finding> kept = _bySeverity[finding.Severity];
        if (kept.Count < countMax)
        {
            kept.Add(finding);
        }
        else if (!kept.Contains(finding))
        {
            IsTruncated = true;
        }
    }
}
