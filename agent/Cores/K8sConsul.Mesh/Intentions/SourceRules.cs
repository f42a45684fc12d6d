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
            }
        }

        IntentionDecision Decision(bool allowed, string reason) => new(allowed, intention, PermissionIndex: -1, reason);
    }

    /// <summary>The decision where requests cannot be seen. An intention with permissions denies.</summary>
    public IntentionDecision Connection { get; }

    /// <summary>Whether <see cref="Decide"/> depends on the request.</summary>
    public bool HasPermissions => _rules is not null;

    public IntentionDecision Decide<TRequest>(TRequest request)
        where TRequest : IHttpRequestView, allows ref struct
    {
        if (_ambiguousPath is not null && RequestTarget.HidesParentSegment(request.Path))
        {
            return _ambiguousPath;
        }

        foreach ((HttpMatcher matcher, IntentionDecision decision) in _rules?.Value ?? [])
        {
            if (!matcher.IsValid || matcher.Matches(request))
            {
                return decision;
            }
        }

        return _otherwise;
    }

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
