using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Gateways.Api;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Overload;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Compilation;

/// <summary>Compiles the rules of a model. A rule that cannot be carried out responds with an error, and is never skipped.</summary>
/// <param name="normalization">Paths in rules are normalized like those of requests, or <c>/%7Ea</c> could never match.</param>
internal sealed class RuleCompiler(BackendCompiler backends, RequestNormalization? normalization, ICollection<string> warnings)
{
    private const int FoundStatus = 302;

    private static readonly HttpMatch _anyRequest = new();

    /// <summary>A copy has no client that would give up on it.</summary>
    private static readonly RequestTimeouts _mirrorTimeouts = new(Total: TimeSpan.FromSeconds(30), Idle: null);

    /// <summary>The keys have no conditions. So the matches of a route's rule, which share its lists, are compiled once.</summary>
    private readonly Dictionary<GatewayRule, (ApiTarget[] Targets, RulePolicy? Policy)> _actions = [];

    /// <summary>By their settings as JSON. A request that has several guards with the same ones is asked about once.</summary>
    private readonly Dictionary<string, AuthService> _authServices = new(StringComparer.Ordinal);

    public required IdentityHeaderIndex IdentityHeaders { get; init; }

    /// <summary>The rules come from config entries, whose header modifiers may have variables.</summary>
    public bool HasVariables { get; init; }

    /// <inheritdoc cref="ProxySettings.ExactGuards"/>
    public bool ExactGuards { get; init; }

    /// <summary>The guard that all requests of a listener must pass. It responds with an error if one of its policies is invalid.</summary>
    /// <returns>Null if there is none.</returns>
    public ApiRule? CompileOverride(GatewayListener listener)
    {
        string? error = listener.Override.FindError() ?? listener.Default.FindError();
        if (error is not null)
        {
            warnings.Add($"listener {listener.Name} refuses all clients, because its policy is invalid: {error}");
        }
        else if (!listener.Override.Restricts())
        {
            return null;
        }

        return new ApiRule($"(listener {listener.Name})", new HttpMatcher(null), [new ApiTarget(1) { Error = error }])
        {
            OverriddenListener = listener.Name,
            Policy = error is null ? PolicyOf(listener.Override) : new RulePolicy { IsInvalid = true },
        };
    }

    /// <returns>Null if the policy restricts nothing.</returns>
    public RulePolicy? PolicyOf(ListenerPolicy policy) => PolicyOf(policy.ToRule());

    /// <param name="defaults">The <see cref="GatewayListener.Default"/> of the rule's listener; null if it restricts nothing.</param>
    public ApiRule Compile(GatewayRule rule, (ListenerPolicy Given, RulePolicy Compiled)? defaults = null)
    {
        var matcher = new HttpMatcher(rule.Match with
        {
            PathExact = Normalize(rule.Match.PathExact),
            PathPrefix = Normalize(rule.Match.PathPrefix).TrimEnd('/'),
        });
        if (!matcher.IsValid)
        {
            warnings.Add($"route {rule.Route}: a rule matches no request, because one of its conditions is invalid");
        }

        GatewayRule key = rule with { Match = _anyRequest };
        if (!_actions.TryGetValue(key, out (ApiTarget[] Targets, RulePolicy? Policy) action))
        {
            action = _actions[key] = ActionOf(rule);
        }

        RulePolicy? policy = action.Policy;
        if (defaults is var (given, compiled) && rule.InheritFrom(given) is var inherited && inherited.Restricts())
        {
            policy = (policy ?? new RulePolicy()).With(inherited, compiled);
        }

        return new ApiRule(rule.Route, matcher, action.Targets)
        {
            Index = rule.Index,
            Policy = policy,
            Spellings = policy is { Restricts: true } && !ExactGuards ? new SpellingMatcher(matcher) : null,
            HasExactGuards = rule.ExactGuards,
            IdentityHeaders = IdentityHeaders.Of(rule),
        };
    }

    private static RateLimit? LimitOf(GatewayRule rule, GatewayRate? rate)
    {
        string scope = rule.LimitScope.Length > 0 ? rule.LimitScope : rule.Route;
        return rate switch
        {
            null => null,
            { RequestsPerMinute: > 0 } => RateLimit.Of(scope, rate.RequestsPerMinute, TimeSpan.FromMinutes(1), rate.RequestsMaxBurst),
            _ => RateLimit.Of(scope, rate.RequestsPerSecond, TimeSpan.FromSeconds(1), rate.RequestsMaxBurst),
        };
    }

    private (ApiTarget[] Targets, RulePolicy? Policy) ActionOf(GatewayRule rule)
    {
        string? invalid = rule.Error.Length > 0 ? rule.Error : GatewayRuleChecks.Validate(rule);
        ApiTarget[] targets = invalid is null ? TargetsOf(rule) : [new ApiTarget(1) { Error = invalid }];
        foreach (string error in targets.Select(static target => target.Error).OfType<string>())
        {
            warnings.Add($"route {rule.Route} responds with 500: {error}");
        }

        return (targets, invalid is null ? PolicyOf(rule) : new RulePolicy { IsInvalid = true });
    }

    private RulePolicy? PolicyOf(GatewayRule rule) =>
        rule is { AllowedAddresses: null, Cors: null, Limits: null, Jwt: null, ExternalAuth: null, Mirrors: [] } ? null : new RulePolicy
        {
            AllowedAddresses = rule.AllowedAddresses is { } ranges ? AddressRanges.Parse(ranges) : null,
            Cors = rule.Cors is { } cors ? new CorsPolicy(cors) : null,
            ClientRate = LimitOf(rule, rule.Limits?.ClientRate),
            Rate = LimitOf(rule, rule.Limits?.Rate),
            BodyBytesMax = rule.Limits is { MaxRequestBytes: > 0 } limits ? limits.MaxRequestBytes : null,
            Jwt = rule.Jwt,
            JwtProviders = [.. JwtReferences.Of([rule.Jwt])],
            ExternalAuth = rule.ExternalAuth is { } auth ? AuthServiceOf(auth) : null,
            Mirrors = [.. rule.Mirrors.Select(mirror => MirrorOf(rule, mirror)).OfType<ApiMirror>()],
        };

    /// <summary>If its backend cannot be used, the guard refuses every request.</summary>
    private AuthService AuthServiceOf(GatewayExternalAuth auth)
    {
        string key = Encoding.UTF8.GetString(MeshJson.Serialize(auth));
        if (!_authServices.TryGetValue(key, out AuthService? service))
        {
            var call = new GatewayRule { RequestTimeout = auth.Timeout > TimeSpan.Zero ? auth.Timeout : AuthService.DefaultTimeout };
            service = _authServices[key] = new AuthService(auth, Forwarding(call, new() { Backend = auth.Service, Weight = 1 }));
            if (service.Target.Error is { } error)
            {
                warnings.Add($"an external authorization guard responds with 500: {error}");
            }
        }

        return service;
    }

    /// <returns>Null if its backend cannot be used. The rule works without it.</returns>
    private ApiMirror? MirrorOf(GatewayRule rule, GatewayMirror mirror)
    {
        ApiTarget target = Forwarding(rule, new GatewayTarget { Backend = mirror.Backend, Weight = 1 });
        if (target.Error is { } error)
        {
            warnings.Add($"route {rule.Route}: a mirror gets no requests: {error}");
            return null;
        }

        RouteOverrides overrides = target.Overrides with { Timeouts = _mirrorTimeouts, Retry = RetryPolicy.None };
        return new ApiMirror(target with { Overrides = overrides }, mirror.Numerator, mirror.Denominator);
    }

    private ApiTarget Filtered(int weight, GatewayFilters ofRule, GatewayFilters ofTarget)
    {
        var target = new ApiTarget(weight)
        {
            RequestHeaders = HeaderChanges.Of(HasVariables, ofRule.RequestHeaders, ofTarget.RequestHeaders),
            ResponseHeaders = HeaderChanges.Of(HasVariables, ofRule.ResponseHeaders, ofTarget.ResponseHeaders),
            Hostname = ofTarget.Hostname.Length > 0 ? ofTarget.Hostname : ofRule.Hostname,
            Path = (ofTarget.Path ?? ofRule.Path) is { } path ? new PathChange(path) : null,
        };
        bool hasValidNames = target.RequestHeaders.Concat(target.ResponseHeaders)
            .SelectMany(static changes => changes.Names)
            .All(static name => HttpSyntax.IsToken(Encoding.UTF8.GetBytes(name)));
        return hasValidNames && IsHost(target.Hostname) ? target : target with { Error = "a filter has an invalid header or host name" };
    }

    private ApiTarget Redirecting(GatewayRule rule, GatewayRedirect redirect)
    {
        if (!IsHost(redirect.Hostname))
        {
            return new ApiTarget(1) { Error = "the redirect has an invalid host name" };
        }

        return Filtered(1, rule.Filters, new()) with
        {
            Redirect = redirect.Status == 0 ? redirect with { Status = FoundStatus } : redirect,
            Path = redirect.Path is { } path ? new PathChange(path) : null,
        };
    }

    private static bool IsHost(string name) => HttpSyntax.IsHost(Encoding.UTF8.GetBytes(name));

    private static RouteOverrides OverridesOf(GatewayRule rule) => new()
    {
        Route = rule.Route,
        Timeouts = new RequestTimeouts(ConfigValues.Timeout(rule.RequestTimeout), ConfigValues.Timeout(rule.IdleTimeout))
        {
            Attempt = ConfigValues.Timeout(rule.BackendTimeout),
            ResponseHeader = ConfigValues.Timeout(rule.ResponseHeaderTimeout),
        },
        Retry = rule.Retry is not { } retry ? null : new RetryPolicy(new ServiceRouteDestination
        {
            NumRetries = retry.NumRetries,
            RetryOn = retry.RetryOn,
            RetryOnStatusCodes = retry.RetryOnStatusCodes,
            RetryOnConnectFailure = retry.RetryOnConnectFailure,
        }),
    };

    private string Normalize(string path) =>
        RequestTarget.Normalize(path, normalization) is { Action: not TargetAction.Reject } normalized ? normalized.Value : path;

    private ApiTarget[] TargetsOf(GatewayRule rule)
    {
        if (rule.Redirect is { } redirect)
        {
            return [Redirecting(rule, redirect)];
        }

        ApiTarget[] targets = [.. rule.Targets.Where(static target => target.Weight > 0).Select(target => Forwarding(rule, target))];
        return targets.Length > 0 ? targets : [new ApiTarget(1) { Error = "the rule has no backend" }];
    }

    private ApiTarget Forwarding(GatewayRule rule, GatewayTarget target)
    {
        if (target.Error.Length > 0 || backends.Find(target.Backend) is not var (backend, upstreams))
        {
            string error = target.Error.Length > 0 ? target.Error : $"the backend {target.Backend} is missing or of an unknown kind";
            return new ApiTarget(target.Weight) { Error = error };
        }

        return Filtered(target.Weight, rule.Filters, target.Filters) with
        {
            Backend = backend.Name,
            Upstreams = upstreams,
            Chains = backends.ChainsOf(backend.Name),
            Overrides = OverridesOf(rule) with { UsesHttp2 = backend.UsesHttp2 },
        };
    }
}
