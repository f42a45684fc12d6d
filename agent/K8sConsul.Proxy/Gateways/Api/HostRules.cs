using K8sConsul.Mesh;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Gateways.Api;

/// <summary>The rules of one host name, indexed so that a request tries only those that its path can match. Immutable.</summary>
internal sealed class HostRules
{
    // The values are ascending positions in Rules. The keys ignore case, as some rules do, and each rule's matcher has the last word.
    private readonly Dictionary<string, int[]>.AlternateLookup<ReadOnlySpan<char>> _byPath;

    /// <summary>Rules without an exact path or a prefix have the empty key.</summary>
    private readonly Dictionary<string, int[]>.AlternateLookup<ReadOnlySpan<char>> _byPrefix;
    private readonly int _prefixLengthMax;

    /// <summary>The rules with <see cref="ApiRule.Spellings"/>, by <see cref="GuardKeyOf"/>.</summary>
    private readonly Dictionary<string, int[]>.AlternateLookup<ReadOnlySpan<char>> _guards;

    /// <summary>Negative if there are no such rules.</summary>
    private readonly int _guardLengthMax;

    /// <param name="rules">The first that matches a request takes it. Their prefixes do not end with a slash.</param>
    public HostRules(string hostname, ApiRule[] rules)
    {
        Hostname = hostname;
        Rules = rules;
        _byPath = Index(static (_, match) => match.PathExact.Length > 0 ? match.PathExact : null);
        _byPrefix = Index(static (_, match) => match.PathExact.Length > 0 ? null : match.PathPrefix);
        _prefixLengthMax = _byPrefix.Dictionary.Keys.Select(static prefix => prefix.Length).DefaultIfEmpty().Max();
        _guards = Index(static (rule, match) => rule.Spellings is null ? null : GuardKeyOf(match));
        _guardLengthMax = _guards.Dictionary.Keys.Select(static key => key.Length).DefaultIfEmpty(-1).Max();
    }

    public string Hostname { get; private set; }

    public ApiRule[] Rules { get; }

    /// <summary>The same rules and index under another name.</summary>
    public HostRules For(string hostname)
    {
        var copy = (HostRules)MemberwiseClone();
        copy.Hostname = hostname;
        return copy;
    }

    /// <param name="assumed">Counts as a match if the index leads to it.</param>
    /// <returns>Null if no rule matches.</returns>
    public ApiRule? Match<TRequest>(TRequest request, ApiRule? assumed = null)
        where TRequest : IHttpRequestView
    {
        ReadOnlySpan<char> path = request.Path;
        int first = _byPath.TryGetValue(path, out int[]? exact) ? FirstMatch(exact, Rules.Length, request, assumed) : Rules.Length;

        // Only prefixes that end with a segment are looked up, which is what makes them match whole segments.
        for (int length = Math.Min(path.Length, _prefixLengthMax); length >= 0; length--)
        {
            if ((length == path.Length || path[length] == '/') && _byPrefix.TryGetValue(path[..length], out int[]? candidates))
            {
                first = FirstMatch(candidates, first, request, assumed);
            }
        }

        return first < Rules.Length ? Rules[first] : null;
    }

    /// <summary>Adds the guards that a request misses only by its spelling, each with the request as the guard spells it.</summary>
    /// <param name="path">The request's own, or one of its readings.</param>
    /// <param name="own">The rule that takes the request.</param>
    public void AddRespellings(
        ref List<(ApiRule Guard, Respelling Spelling)>? found, RequestView request, ReadOnlySpan<char> path, ApiRule own)
    {
        for (int length = Math.Min(path.Length, _guardLengthMax); length >= 0; length--)
        {
            if ((length < path.Length && path[length] != '/') || !_guards.TryGetValue(path[..length], out int[]? candidates))
            {
                continue;
            }

            foreach (int position in candidates)
            {
                if (Rules[position].Spellings!.Find(request, path, own.Matcher) is { } spelling)
                {
                    found ??= [];
                    found.Add((Rules[position], spelling));
                }
            }
        }
    }

    /// <summary>The path or prefix without a final slash. Empty if it has escapes, whose case the index cannot ignore.</summary>
    private static string GuardKeyOf(HttpMatch match)
    {
        string path = match.PathExact.Length > 0 ? match.PathExact : match.PathPrefix;
        return path.Contains('%', StringComparison.Ordinal) ? string.Empty : path.TrimEnd('/');
    }

    /// <returns>The first candidate below <paramref name="limit"/> that matches, or else the limit.</returns>
    private int FirstMatch<TRequest>(int[] candidates, int limit, TRequest request, ApiRule? assumed)
        where TRequest : IHttpRequestView
    {
        for (int i = 0; i < candidates.Length && candidates[i] < limit; i++)
        {
            if (ReferenceEquals(Rules[candidates[i]], assumed) || Rules[candidates[i]].Matcher.Matches(request))
            {
                return candidates[i];
            }
        }

        return limit;
    }

    private Dictionary<string, int[]>.AlternateLookup<ReadOnlySpan<char>> Index(Func<ApiRule, HttpMatch, string?> keyOf) => Enumerable
        .Range(0, Rules.Length)
        .GroupBy(position => keyOf(Rules[position], Rules[position].Matcher.Conditions), StringComparer.OrdinalIgnoreCase)
        .Where(static same => same.Key is not null)
        .ToDictionary(static same => same.Key!, static same => same.ToArray(), StringComparer.OrdinalIgnoreCase)
        .GetAlternateLookup<ReadOnlySpan<char>>();
}
