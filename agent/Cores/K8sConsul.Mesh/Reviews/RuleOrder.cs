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

    private readonly SharedGuards _shared;

    public RuleOrder(SampledRule[] rules, SharedGuards shared, ReviewBudget budget)
    {
        Rules = rules;
        _shared = shared;
        _budget = budget;
        _byBeginning = Enumerable.Range(0, rules.Length)
            .GroupBy(position => rules[position].Beginning, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(static same => same.Key, static same => same.ToArray(), StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();
        _lengths = [.. rules.Select(static rule => rule.Beginning.Length).Distinct().Order()];
    }

    public SampledRule[] Rules { get; }

    public SampledRule[] Guards => field ??= Array.FindAll(Rules, static rule => rule.Guards.Restricts);

    /// <summary>The rules that restrict access, by their own guards or by their listener's default.</summary>
    public SampledRule[] AccessGuards => field ??= Array.FindAll(Rules, rule => GuardsOf(rule).RestrictsAccess);

    /// <summary>The keys of <see cref="_byBeginning"/>, so sorted that all which begin with one text are next to each other.</summary>
    private string[] Beginnings => field ??= [.. _byBeginning.Dictionary.Keys.Order(StringComparer.OrdinalIgnoreCase)];

    /// <summary>Those of a rule's guards that a request gets past if one of these rules takes it.</summary>
    public GuardSet Lacks(SampledRule taker, SampledRule guard) =>
        _budget.TrySpend((taker.Guards.ItemCount + guard.Guards.ItemCount + _shared.ItemCount) / GuardItemsPerStep)
            ? _shared.Lack(taker.Guards, guard.Guards)
            : GuardSet.None;

    /// <summary>The guards of one of these rules, with what it gets from its listener's default.</summary>
    public RuleGuards GuardsOf(SampledRule rule) => rule.Guards.Under(_shared.Default);

    /// <summary>Whether a guard that covers the requests of one of these rules asks for more than that rule's own guards do.</summary>
    public bool GetsSecondGuard(SampledRule taker, RuleGuards covering) =>
        !taker.Guards.AreExact
        && GuardsOf(taker) is { RestrictsAccess: true } own
        && _budget.TrySpend((own.ItemCount + covering.ItemCount + _shared.ItemCount) / GuardItemsPerStep)
        && (_shared.LackAtAll(own, covering) & GuardSet.Access) != GuardSet.None;

    /// <returns>Null if no rule matches.</returns>
    public SampledRule? Route(IHttpRequestView request) => CandidatesFor(request.Path, Rules.Length).Find(rule => rule.Matches(request));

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

                if (found is null || (Lacks(found.Value.Taker, rule) == GuardSet.None && Lacks(taker, rule) != GuardSet.None))
                {
                    found = (taker, line);
                }
            }
        }

        return found;
    }

    /// <summary>Finds the rules that take requests of a guard without such a guard, each with one of those requests.</summary>
    /// <param name="count">Of the rules that come before the guard.</param>
    public List<(SampledRule Taker, string Request)> FindBypasses(SampledRule guard, int count)
    {
        List<(SampledRule Taker, string Request)> found = [];
        if (!_budget.TrySpend(StepsPerSearch))
        {
            return found;
        }

        IEnumerable<SampledRule> earlier = guard.Match.PathRegex.Length > 0
            ? SharingBeginning(guard, count)
            : CandidatesFor(guard.Beginning, count).Concat(Below(guard, count));
        foreach (SampledRule other in earlier.Where(other => Opens(other, guard)))
        {
            IEnumerable<string> lines = SampleRequests.PathsOfBoth(guard, other)
                .Where(path => path.StartsWith('/') && guard.MatchesPath(path) && other.MatchesPath(path))
                .SelectMany(path => SampleRequests.Of(path, variant: 0, guard.Match, other.Match))
                .Where(sample => guard.Matches(sample.Request) && Route(sample.Request) == other)
                .Select(static sample => sample.Line);
            if (lines.FirstOrDefault() is { } line)
            {
                found.Add((other, line));
            }
        }

        return found;
    }

    /// <summary>A deny or a limit for all requests is meant for those that no other rule takes.</summary>
    private bool Opens(SampledRule taker, SampledRule guard)
    {
        GuardSet lacking = Lacks(taker, guard);
        return (guard.Match.MatchesEverything() ? lacking & ~(GuardSet.Deny | GuardSet.Limits) : lacking) != GuardSet.None;
    }

    /// <summary>Those of the first rules whose paths begin with more than the guard's do.</summary>
    private IEnumerable<SampledRule> Below(SampledRule guard, int count)
    {
        int own = Array.BinarySearch(Beginnings, guard.Beginning, StringComparer.OrdinalIgnoreCase);
        return Beginnings.Skip(own >= 0 ? own + 1 : ~own)
            .TakeWhile(beginning => beginning.StartsWith(guard.Beginning, StringComparison.OrdinalIgnoreCase))
            .SelectMany(beginning => _byBeginning.Dictionary[beginning])
            .TakeWhile(_ => _budget.TrySpend(1, guard.Beginning.Length))
            .Where(position => position < count)
            .Select(position => Rules[position]);
    }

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
