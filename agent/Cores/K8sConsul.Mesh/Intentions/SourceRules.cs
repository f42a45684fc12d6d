namespace K8sConsul.Mesh;

/// <summary>The one intention that applies to a caller. Decisions are built once and reused.</summary>
public sealed class SourceRules
{
    private const string NeedsJwt = "requires a JWT, which the proxy cannot verify";

    /// <summary>Compiled at the first request: decisions about connections never pay for regular expressions.</summary>
    private readonly Lazy<Rule[]>? _rules;

    /// <summary>For a request that matches no permission. The default applies, not the next intention.</summary>
    private readonly IntentionDecision _otherwise;

    /// <summary>For a path that the application may resolve to another one than the rules saw. Null unless a rule tests the path.</summary>
    private readonly IntentionDecision? _ambiguousPath;

    /// <summary>The position of the first permission that denies by the path, or <see cref="int.MaxValue"/>.</summary>
    private readonly int _firstPathDeny = int.MaxValue;

    internal SourceRules(Intention? intention, bool defaultAllow)
    {
        string byDefault = $"the default is {(defaultAllow ? Intention.Allow : Intention.Deny)}";
        Connection = _otherwise = intention switch
        {
            null => Decision(defaultAllow, $"no intention matches; {byDefault}"),
            { Jwt.Providers.Count: > 0 } => Decision(allowed: false, $"intention {intention} {NeedsJwt}"),
            { Permissions.Count: > 0 } => Decision(allowed: false, $"intention {intention} allows only HTTP requests, not connections"),
            _ => Decision(intention.Action == Intention.Allow, $"intention {intention}"),
        };
        if (intention is { Permissions.Count: > 0, Jwt: null or { Providers.Count: 0 } })
        {
            _rules = new(() => [.. Enumerable.Range(0, intention.Permissions.Count).Select(index => Compile(intention, index))]);
            _otherwise = Decision(defaultAllow, $"no permission of intention {intention} matches; {byDefault}");
            if (intention.Permissions.Any(static permission => permission.Http?.TestsPath() == true))
            {
                _ambiguousPath = Decision(allowed: false, $"intention {intention} has path rules, and the path hides a \"..\" segment");
                _firstPathDeny = intention.Permissions.Index()
                    .Where(static permission => !MayAllow(permission.Item) && permission.Item.Http?.TestsPath() == true)
                    .Select(static permission => permission.Index)
                    .FirstOrDefault(int.MaxValue);
            }
        }

        IntentionDecision Decision(bool allowed, string reason) => new(allowed, intention, PermissionIndex: -1, reason);
    }

    private SourceRules(string denial) => Connection = _otherwise = new(Allowed: false, Intention: null, PermissionIndex: -1, denial);

    /// <summary>For a peer's service when the destination is not exported to that peer. No intention can allow such a call.</summary>
    public static SourceRules NotExported { get; } = new("the service is not exported to the caller's peer");

    /// <summary>The decision where requests cannot be seen. An intention with permissions denies.</summary>
    public IntentionDecision Connection { get; }

    /// <summary>Whether <see cref="Decide"/> depends on the request.</summary>
    public bool HasPermissions => _rules is not null;

    /// <summary>Whether there are permissions, and none that allows can be reached, nor a default of allow.</summary>
    public bool PermissionsDenyEverything => HasPermissions
        && Connection.Intention!.Permissions.FirstOrDefault(static rule => MayAllow(rule) || rule.Http?.MatchesEverything() != false) switch
        {
            null => !_otherwise.Allowed,
            var first => !MayAllow(first),
        };

    public IntentionDecision Decide<TRequest>(TRequest request)
        where TRequest : IHttpRequestView, allows ref struct
    {
        if (_ambiguousPath is not null && PathReadings.HidesParentSegment(request.Path))
        {
            return _ambiguousPath;
        }

        Rule[] rules = _rules?.Value ?? [];
        int position = FirstMatch(rules, request, request.Path);
        IntentionDecision decision = position < rules.Length ? rules[position].Decision : _otherwise;
        return decision.Allowed && _firstPathDeny < position ? FindEvadedDeny(rules.AsSpan(0, position), request) ?? decision : decision;
    }

    /// <summary>Finds a deny that the request passed only because of how its path is spelled, such as <c>//admin</c>.</summary>
    /// <param name="passed">
    /// The rules before the one that allows. Later ones do not count: a final deny for all paths would otherwise refuse
    /// <c>/projects/a%2Fb</c> although <c>/projects/[^/]+</c> is allowed.
    /// </param>
    private static IntentionDecision? FindEvadedDeny<TRequest>(ReadOnlySpan<Rule> passed, TRequest request)
        where TRequest : IHttpRequestView, allows ref struct
    {
        foreach (string path in PathReadings.Of(request.Path))
        {
            int position = FirstMatch(passed, request, path);
            if (position < passed.Length && passed[position].Decision is { Allowed: false } denial)
            {
                return denial with { Reason = denial.Reason + " the path as an application may read it" };
            }
        }

        return null;
    }

    /// <returns>The number of rules if none matches.</returns>
    private static int FirstMatch<TRequest>(ReadOnlySpan<Rule> rules, TRequest request, ReadOnlySpan<char> path)
        where TRequest : IHttpRequestView, allows ref struct
    {
        int position = 0;
        while (position < rules.Length && rules[position].Matcher.IsValid && !rules[position].Matcher.Matches(request, path))
        {
            position++;
        }

        return position;
    }

    private static bool MayAllow(IntentionPermission permission) =>
        permission is { Action: Intention.Allow, Jwt: null or { Providers.Count: 0 } };

    private static Rule Compile(Intention intention, int index)
    {
        IntentionPermission permission = intention.Permissions[index];
        bool allows = permission.Action == Intention.Allow;
        var matcher = new HttpMatcher(permission.Http, denies: !allows);
        string? obstacle = !matcher.IsValid ? "is invalid" : permission.Jwt is { Providers.Count: > 0 } ? NeedsJwt : null;
        string reason = $"Permissions[{index}] of intention {intention} {obstacle ?? (allows ? "allows" : "denies")}";
        return new Rule(matcher, new IntentionDecision(allows && obstacle is null, intention, index, reason));
    }

    private readonly record struct Rule(HttpMatcher Matcher, IntentionDecision Decision);
}
