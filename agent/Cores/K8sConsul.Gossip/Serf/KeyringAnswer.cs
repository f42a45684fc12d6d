using System.Collections.Immutable;

namespace K8sConsul.Gossip;

/// <summary>What the members of a pool said to a keyring operation.</summary>
public sealed record KeyringAnswer
{
    private const int NamedMax = 10;

    /// <summary>Members asked: all that are alive.</summary>
    public int NodeCount { get; init; }

    /// <summary>Members that answered.</summary>
    public int ResponseCount { get; init; }

    /// <summary>Members that answered with a failure.</summary>
    public int ErrorCount { get; init; }

    /// <summary>By member name: failures, and remarks of those that succeeded.</summary>
    public ImmutableSortedDictionary<string, string> Messages { get; init; } = GossipTags.Empty;

    /// <summary>Base64 key to the number of members that have it.</summary>
    public ImmutableSortedDictionary<string, int> Keys { get; init; } = NoCounts;

    /// <summary>Base64 key to the number of members that encrypt with it.</summary>
    public ImmutableSortedDictionary<string, int> PrimaryKeys { get; init; } = NoCounts;

    /// <summary>The addresses of the members that have not responded, by name.</summary>
    public ImmutableSortedDictionary<string, MemberAddress> Missing { get; init; } =
        ImmutableSortedDictionary.Create<string, MemberAddress>(StringComparer.Ordinal);

    /// <summary>
    /// Null when every member succeeded. Otherwise it begins with Serf's text, such as <c>1/3 nodes reported failure</c>, and names the
    /// members that are missing.
    /// </summary>
    public string? Error
    {
        get
        {
            if (ErrorCount > 0)
            {
                return $"{ErrorCount}/{NodeCount} nodes reported failure{DescribeMissing()}";
            }

            return Missing.IsEmpty ? null : $"{ResponseCount}/{NodeCount} nodes reported success{DescribeMissing()}";
        }
    }

    private static ImmutableSortedDictionary<string, int> NoCounts { get; } =
        ImmutableSortedDictionary.Create<string, int>(StringComparer.Ordinal);

    private string DescribeMissing()
    {
        if (Missing.IsEmpty)
        {
            return string.Empty;
        }

        IEnumerable<string> named = Missing.Take(NamedMax).Select(static member => $"{member.Key} at {member.Value}");
        string others = Missing.Count > NamedMax ? $" and {Missing.Count - NamedMax} more" : string.Empty;
        return $"; no response from {string.Join(", ", named)}{others}";
    }
}
