namespace K8sConsul.Mesh.Reviews;

/// <summary>Collects the warnings about the rules of one config entry or one gateway. A rule can be in several orders.</summary>
/// <param name="normalization">From the mesh entry; null for the defaults.</param>
internal sealed class RuleReview(RequestNormalization? normalization)
{
    private const string Unguarded = "does not guard all its requests";
    private const string Doubled = "gets a second guard";
    private const string Impassable = "gets a second guard, and no client can pass both";

    private readonly List<RuleWarning> _warnings = [];

    /// <summary>Holes and second guards. Each rule on either side is named at least once. All pairs could be too many.</summary>
    private readonly List<RuleWarning> _pairs = [];
    private readonly HashSet<(RulePlace, bool IsImpassable)> _doubled = [];
    private readonly HashSet<(RulePlace, bool IsImpassable)> _doubling = [];
    private readonly HashSet<RulePlace> _opened = [];
    private readonly HashSet<RulePlace> _opening = [];

    /// <summary>A rewrite is named even if its rule also has precedence, because it may open far more than that rule's own path.</summary>
    private readonly HashSet<RulePlace> _openingByRewrite = [];

    /// <summary>Why a rule has had no request in any order so far. Null once it has had one.</summary>
    private readonly OrderedDictionary<SampledRule, RuleWarning?> _idle = [];

    public ReviewBudget Budget { get; } = new();

    public RuleWarning[] Warnings =>
    [
        .. _pairs,
        .. _warnings.Concat(_idle.Values.OfType<RuleWarning>()).DistinctBy(static warning => (warning.Place, warning.Problem)),
    ];

    /// <summary>Reviews rules of which the first that matches takes a request.</summary>
    public RuleOrder Add(SampledRule[] rules, SharedGuards? shared = null)
    {
        var order = new RuleOrder(rules, shared ?? SharedGuards.None, Budget);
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
            else if (order.Lacks(taker, rule) == GuardSet.None)
            {
                _idle.TryAdd(rule, Caused(rule, IdleProblem(rule), taker, Takes(request)));
            }
            else
            {
                _idle[rule] = null;
                AddHole(rule, taker, Takes(request));
                CheckGuard(rule, order, position);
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

    /// <summary>Reviews which guards of an order the rules of that or another order get past by a rewrite.</summary>
    public void AddRewrites(RewriteReview rewrites, RuleOrder takers, RuleOrder guarded, GuardConflicts conflicts)
    {
        foreach (SampledRule guard in rewrites.MayOpen(takers, guarded) ? guarded.AccessGuards : [])
        {
            int refusals = Budget.Refusals;
            (List<RewriteHole> holes, List<SecondGuard> doubled) = rewrites.Review(guard, guarded, takers);
            bool isChecked = IsChecked(guard, refusals);
            foreach (SecondGuard second in isChecked ? doubled : [])
            {
                AddSecondGuard(second, guard, conflicts.NoClientPasses(second.Guards, guarded.GuardsOf(guard)));
            }

            foreach (RewriteHole hole in isChecked ? holes : [])
            {
                AddHole(guard, hole.Taker, hole.Deed, isByRewrite: true);
                if (hole.OfRouter is { } warning)
                {
                    _warnings.Add(warning);
                }
            }

            if (!Budget.HasSteps)
            {
                return;
            }
        }
    }

    /// <param name="deed">As in <see cref="RewriteHole.Deed"/>.</param>
    public void AddHole(SampledRule guard, SampledRule taker, string deed, bool isByRewrite = false)
    {
        bool isNewGuard = _opened.Add(guard.Place);
        bool isNewTaker = (isByRewrite ? _openingByRewrite : _opening).Add(taker.Place);
        if (isNewGuard || isNewTaker)
        {
            _pairs.Add(Caused(guard, Unguarded, taker, deed) with { IsByRewrite = isByRewrite });
        }
    }

    /// <summary>Adds a rule whose guards exclude those that its listener has for all requests.</summary>
    /// <param name="cause">As in <see cref="RuleWarning.Cause"/>.</param>
    public void AddConflictWithOverride(SampledRule rule, string listener, string cause)
    {
        string reason = $"the Override of listener {listener} also applies to {PathMistakes.Shortened(rule.Paths[0])}";
        _warnings.Add(new RuleWarning(rule.Place, Impassable, reason) { Cause = cause });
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

    private static string Takes(string request) => "has precedence, and takes " + request;

    /// <param name="deed">What follows the name of the other rule in a sentence.</param>
    private static RuleWarning Caused(SampledRule rule, string problem, SampledRule taker, string deed)
    {
        string name = taker.Place.Rule.Or("a rule");
        bool isOwn = taker.Place.Owner == rule.Place.Owner;
        string reason = $"{(isOwn ? name : $"{name} of {taker.Place.Owner}")} {deed}";
        return new RuleWarning(rule.Place, problem, reason) { Cause = isOwn ? string.Empty : taker.Place.Owner };
    }

    private void AddSecondGuard(SecondGuard second, SampledRule guard, bool isImpassable)
    {
        bool isNewRule = _doubled.Add((second.Rule.Place, isImpassable));
        bool isNewGuard = _doubling.Add((guard.Place, isImpassable));
        if (isNewRule || isNewGuard)
        {
            _pairs.Add(Caused(second.Rule, isImpassable ? Impassable : Doubled, guard, second.Deed) with { IsByRewrite = true });
        }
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
        List<(SampledRule Taker, string Request)> bypasses = rule.Guards.Restricts ? order.FindBypasses(rule, count) : [];
        foreach ((SampledRule taker, string request) in IsChecked(rule, refusals) ? bypasses : [])
        {
            AddHole(rule, taker, Takes(request));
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
