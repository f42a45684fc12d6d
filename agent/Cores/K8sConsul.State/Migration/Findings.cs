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
    public string Id => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Identity ?? Text)), 0, IdBytes);

    /// <summary>Replaces the text in the <see cref="Id"/> of a loss whose text can change between two runs.</summary>
    public string? Identity { get; init; }

    public static Finding Blocker(string text) => new(Severity.Blocker, text, Item: null);

    public static Finding Loss(string text) => new(Severity.Loss, text, Item: null);

    public static Finding Note(string text) => new(Severity.Note, text, Item: null);

    public static Finding About(Severity severity, ItemId item, string text) => new(severity, $"{item}: {text}", item);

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

    public bool Contains(Finding finding) => _bySeverity[finding.Severity].Contains(finding);

    public void Add(Severity severity, string text) => Add(new Finding(severity, text, Item: null));

    public void Add(Severity severity, ItemId item, string text) => Add(Finding.About(severity, item, text));

    public void Add(IEnumerable<Finding> findings)
    {
        foreach (Finding finding in findings)
        {
            Add(finding);
        }
    }

    public void Add(Finding finding)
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
