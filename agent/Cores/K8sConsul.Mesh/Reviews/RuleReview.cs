namespace K8sConsul.Mesh.Reviews;

/// <summary>Collects the warnings about the rules of one config entry or one gateway. A rule can be in several orders.</summary>
/// <param name="normalization">From the mesh entry; null for the defaults.</param>
internal sealed class RuleReview(RequestNormalization? normalization)
{
    private const string Unguarded = "does not guard all its requests";

    private readonly List<RuleWarning> _warnings = [];

    /// <summary>Why a rule has had no request in any order so far. Null once it has had one.</summary>
    private readonly OrderedDictionary<SampledRule, RuleWarning?> _idle = [];

    public ReviewBudget Budget { get; } = new();

    public RuleWarning[] Warnings =>
        [.. _warnings.Concat(_idle.Values.OfType<RuleWarning>()).DistinctBy(static warning => (warning.Place, warning.Problem))];

    /// <summary>Reviews rules of which the first that matches takes a request.</summary>
    public RuleOrder Add(SampledRule[] rules)
    {
        var order = new RuleOrder(rules, Budget);
        foreach ((int position, SampledRule rule) in rules.Index())
        {
            CheckPath(rule);

            int refusals = Budget.Refusals;
            (SampledRule Taker, string Request)? replacement = order.FindReplacement(position);
            if (!IsChecked(rule, refusals) || replacement is not var (taker, request))
            {
                _idle[rule] = null;
                CheckGuard(rule, order, position);
            }
            else if (taker.Guards.Replace(rule.Guards))
            {
                _idle.TryAdd(rule, Taken(rule, IdleProblem(rule), taker, request));
            }
            else
            {
                _idle[rule] = null;
                _warnings.Add(Taken(rule, Unguarded, taker, request));
            }
        }

        return order;
    }

    /// <summary>Reviews the guards of an order that gets only the requests which another one leaves.</summary>
    public void AddFallback(RuleOrder first, RuleOrder fallback)
    {
        foreach (SampledRule guard in fallback.Guards)
        {
            CheckGuard(guard, first, first.Rules.Length);
            if (!Budget.HasSteps)
            {
                return;
            }
        }
    }

    /// <summary>Adds rules in a place that no request reaches.</summary>
    /// <param name="cause">As in <see cref="RuleWarning.Cause"/>.</param>
    public void AddUnreachable(SampledRule[] rules, string reason, string cause)
    {
        foreach (SampledRule rule in rules)
        {
            _idle.TryAdd(rule, new RuleWarning(rule.Place, IdleProblem(rule), reason) { Cause = cause });
        }
    }

    private static string IdleProblem(SampledRule rule) =>
        rule.Place.HasSeveralMatches ? "has a match that gets no requests" : "gets no requests";

    private static RuleWarning Taken(SampledRule rule, string problem, SampledRule taker, string request)
    {
        string name = taker.Place.Rule.Or("a rule");
        bool isOwn = taker.Place.Owner == rule.Place.Owner;
        string reason = $"{(isOwn ? name : $"{name} of {taker.Place.Owner}")} has precedence, and takes {request}";
        return new RuleWarning(rule.Place, problem, reason) { Cause = isOwn ? string.Empty : taker.Place.Owner };
    }

    private void CheckPath(SampledRule rule)
    {
        int refusals = Budget.Refusals;
        string? mistake = PathMistakes.Find(rule.Match) ?? PathSpelling.FindMistake(rule, normalization);
        if (IsChecked(rule, refusals) && mistake is not null)
        {
            _warnings.Add(new RuleWarning(rule.Place, "does not match what it seems to", mistake));
        }
    }

    private void CheckGuard(SampledRule rule, RuleOrder order, int count)
    {
        int refusals = Budget.Refusals;
        (SampledRule Taker, string Request)? bypass = rule.Guards.Restricts ? order.FindBypass(rule, count) : null;
        if (IsChecked(rule, refusals) && bypass is var (taker, request))
        {
            _warnings.Add(Taken(rule, Unguarded, taker, request));
        }
    }

    /// <param name="refusals">Those of the budget before the check.</param>
    private bool IsChecked(SampledRule rule, int refusals)
    {
        if (Budget.Refusals == refusals)
        {
            return true;
        }

        _warnings.Add(new RuleWarning(new RulePlace(rule.Place.Owner), "is not fully checked", "too many rules compete with its own"));
        return false;
    }
}
