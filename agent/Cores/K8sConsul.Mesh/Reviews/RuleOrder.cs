namespace K8sConsul.Mesh.Reviews;

/// <summary>Rules of which the first that matches takes a request. It routes sample requests through them.</summary>
internal sealed class RuleOrder
{
    /// <summary>What a search costs even without a candidate. Each guard of a wide host name has one for every narrower name.</summary>
    private const int StepsPerSearch = 4;

    private const int GuardItemsPerStep = 4;

    private readonly ReviewBudget _budget;

    /// <summary>Ascending positions, by <see cref="SampledRule.Beginning"/>.</summary>
    private readonly Dictionary<string, int[]>.AlternateLookup<ReadOnlySpan<char>> _byBeginning;

    /// <summary>Of the keys, in ascending order.</summary>
    private readonly int[] _lengths;

    public RuleOrder(SampledRule[] rules, ReviewBudget budget)
    {
        Rules = rules;
        _budget = budget;
        _byBeginning = Enumerable.Range(0, rules.Length)
            .GroupBy(position => rules[position].Beginning, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(static same => same.Key, static same => same.ToArray(), StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();
        _lengths = [.. rules.Select(static rule => rule.Beginning.Length).Distinct().Order()];
    }

    public SampledRule[] Rules { get; }

    public SampledRule[] Guards => field ??= Array.FindAll(Rules, static rule => rule.Guards.Restricts);

    /// <summary>Finds out whether earlier rules take all samples of a rule.</summary>
    /// <returns>One of them, if possible one that lacks the rule's guards. Null if a sample reaches the rule.</returns>
    public (SampledRule Taker, string Request)? FindReplacement(int position)
    {
        SampledRule rule = Rules[position];
        (SampledRule Taker, string Request)? found = null;
        int variants = rule.Match.Header.Count + rule.Match.QueryParam.Count > 0 ? SampleRequests.Variants : 1;
        foreach (string path in rule.Paths)
        {
            List<SampledRule> earlier = CandidatesFor(path, position);
            if (earlier.Count == 0)
            {
                return null;
            }

            // A client can get past a rule such as "deny without this header" with a header that the samples do not have.
            earlier.RemoveAll(other => other.Match.Header.Any(header => header.Invert && !rule.Match.Header.Contains(header)));
            foreach ((DescribedRequest request, string line) in Enumerable.Range(0, variants)
                .SelectMany(variant => SampleRequests.Of(path, variant, rule.Match))
                .Where(sample => rule.Matches(sample.Request)))
            {
                if (earlier.Find(other => other.Matches(request)) is not { } taker || taker.Place == rule.Place)
                {
                    return null;
                }

                if (found is null || (found.Value.Taker.Guards.Replace(rule.Guards) && !taker.Guards.Replace(rule.Guards)))
                {
                    found = (taker, line);
                }
            }
        }

        return found;
    }

    /// <summary>Finds a request of a guard that a wider rule takes without such a guard.</summary>
    /// <param name="count">Of the rules that come before the guard.</param>
    public (SampledRule Taker, string Request)? FindBypass(SampledRule guard, int count)
    {
        if (!_budget.TrySpend(StepsPerSearch))
        {
            return null;
        }

        IEnumerable<SampledRule> earlier = guard.Match.PathRegex.Length > 0 ? SharingBeginning(guard, count) : Above(guard, count);
        foreach (SampledRule wider in earlier.Where(Bypasses))
        {
            IEnumerable<(DescribedRequest Request, string Line)> samples = SampleRequests.PathsOfBoth(guard, wider)
                .Where(path => path.StartsWith('/') && guard.MatchesPath(path) && wider.MatchesPath(path))
                .SelectMany(path => SampleRequests.Of(path, variant: 0, guard.Match, wider.Match));
            foreach ((DescribedRequest request, string line) in samples.Where(sample => guard.Matches(sample.Request)))
            {
                if (CandidatesFor(request.Path, count).Find(other => other.Matches(request)) is { } taker && Bypasses(taker))
                {
                    return (taker, line);
                }
            }
        }

        return null;

        bool Bypasses(SampledRule other) =>
            _budget.TrySpend((other.Guards.ItemCount + guard.Guards.ItemCount) / GuardItemsPerStep)
            && !other.Guards.Replace(guard.Guards)
            && other.IsWiderThan(guard);
    }

    /// <summary>A rule that begins below a literal path is no wider than it.</summary>
    private List<SampledRule> Above(SampledRule guard, int count) => CandidatesFor(guard.Beginning, count);

    private IEnumerable<SampledRule> SharingBeginning(SampledRule guard, int count) => Rules
        .Take(count)
        .TakeWhile(_ => _budget.TrySpend(1, guard.Beginning.Length))
        .Where(other => other.Beginning.StartsWith(guard.Beginning, StringComparison.OrdinalIgnoreCase)
            || guard.Beginning.StartsWith(other.Beginning, StringComparison.OrdinalIgnoreCase));

    /// <summary>Those of the first rules that could match a path, in their order.</summary>
    private List<SampledRule> CandidatesFor(ReadOnlySpan<char> path, int count)
    {
        List<int> positions = [];
        foreach (int length in _lengths)
        {
            if (length > path.Length || !_budget.TrySpend(1, length))
            {
                break;
            }

            if (_byBeginning.TryGetValue(path[..length], out int[]? same) && same[0] < count && _budget.TrySpend(same.Length))
            {
                positions.AddRange(same.TakeWhile(position => position < count));
            }
        }

        positions.Sort();
        return positions.ConvertAll(position => Rules[position]);
    }
}
