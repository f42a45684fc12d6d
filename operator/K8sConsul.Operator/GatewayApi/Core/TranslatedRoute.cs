using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Go;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The rules of a route in the terms of the model, as far as they depend on no other object.</summary>
/// <remarks>
/// A rule with something that gateways do not enforce keeps its matches and responds with an error. If it were left out, its requests would
/// fall to another rule, and the filter that was skipped may be an authentication.
/// </remarks>
internal sealed class TranslatedRoute
{
    /// <summary>The limit of the API, which keeps the sum of the weights small.</summary>
    private const int WeightMax = 1_000_000;

    /// <summary>Below the longest delay of a timer.</summary>
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromDays(24);

    public TranslatedRoute(KubeRoute route)
    {
        Source = route;
        IReadOnlyList<RuleSpec> rules = route.Spec.Rules ?? (route.Kind == KubeRoute.HttpKind ? [new RuleSpec()] : []);
        Rules = route.Kind is KubeRoute.TcpKind or KubeRoute.TlsKind ? [TranslateStream(rules)] : [.. rules.Select(Translate)];
    }

    public KubeRoute Source { get; }

    public string Name => $"{Source.Kind} {ObjectKey.Of(Source)}";

    public bool IsGrpc => Source.Kind == KubeRoute.GrpcKind;

    public IReadOnlyList<TranslatedRule> Rules { get; }

    /// <summary>Whether a rule has a filter that can refuse, or is not enforced because of something that may be one.</summary>
    public bool MayRestrictAccess =>
        Rules.Any(rule => rule.Extensions.Count > 0 || rule.AuthBackend is not null || rule.Action.Error.Length > 0);

    /// <summary>The faults of all rules in one message, or null.</summary>
    public string? Faults => Rules.Select(rule => rule.Fault).OfType<string>().ToArray() is [_, ..] all ? string.Join("; ", all) : null;

    /// <summary>The first reference to a custom filter of a kind that gateways do not know.</summary>
    public Objection? UnresolvedFilter => (Source.Spec.Rules ?? [])
        .SelectMany(rule => rule.Filters.Concat(rule.BackendRefs.SelectMany(backend => backend.Filters ?? [])))
        .Where(filter => filter.ExtensionRef is { } reference && !ExtensionResolver.IsKnown(reference))
        .Select(filter => new Objection("InvalidKind", $"filters of the kind {filter.ExtensionRef!.Kind} are not supported"))
        .FirstOrDefault();

    private TranslatedRule Translate(RuleSpec rule, int index)
    {
        string? fault = null;
        List<HttpMatch> matches = [];
        foreach (MatchSpec match in rule.Matches.DefaultIfEmpty(new MatchSpec()))
        {
            try
            {
                RefuseUnknownFields(match);
                matches.Add(IsGrpc ? MatchTranslator.OfGrpc(match) : MatchTranslator.OfHttp(match));
            }
            catch (UnsupportedValueException unsupported)
            {
                fault = $"Rule {index} has a match that is ignored: {unsupported.Message}";
            }
        }

        string name = NameOf(rule);
        try
        {
            var filters = new RuleFilters(rule.Filters);
            GatewayRule action = ActionOf(rule, filters, matches) with { Route = name, Index = index };
            return new TranslatedRule(matches, action, rule.BackendRefs, fault)
            {
                Mirrors = filters.MirrorBackends,
                AuthBackend = filters.AuthBackend,
                Extensions = filters.Extensions,
            };
        }
        catch (UnsupportedValueException unsupported)
        {
            var failing = new GatewayRule { Route = name, Index = index, Error = unsupported.Message };
            return new TranslatedRule(matches, failing, [], $"Rule {index} responds with status 500: {unsupported.Message}");
        }
    }

    /// <summary>A TCPRoute or a TLSRoute has no matches, so a second rule could never apply.</summary>
    private TranslatedRule TranslateStream(IReadOnlyList<RuleSpec> rules)
    {
        string name = NameOf(rules is [var first, ..] ? first : null);
        try
        {
            if (rules is not [{ Matches: [], Filters: [], Timeouts: null } rule] || rule.BackendRefs.Any(it => it.Filters is [_, ..]))
            {
                throw new UnsupportedValueException($"a {Source.Kind} must have one rule, with nothing but backends");
            }

            RefuseUnknownFields(rule);
            var action = new GatewayRule { Route = name, Targets = [.. rule.BackendRefs.Select(TargetOf)] };
            return new TranslatedRule([new HttpMatch()], action, rule.BackendRefs, Fault: null);
        }
        catch (UnsupportedValueException unsupported)
        {
            var failing = new GatewayRule { Route = name, Error = unsupported.Message };
            return new TranslatedRule([new HttpMatch()], failing, [], $"Connections are closed: {unsupported.Message}");
        }
    }

    private string NameOf(RuleSpec? rule) => rule?.Name is null ? Name : $"{Name} rule {rule.Name}";

    private static GatewayRule ActionOf(RuleSpec rule, RuleFilters filters, List<HttpMatch> matches)
    {
        RefuseUnknownFields(rule);
        GatewayRule action = filters.Action with
        {
            Targets = [.. rule.BackendRefs.Select(TargetOf)],
            RequestTimeout = TimeoutOf(rule.Timeouts?.Request),
            BackendTimeout = TimeoutOf(rule.Timeouts?.BackendRequest),
        };
        GatewayPathChange?[] paths = [action.Redirect?.Path, action.Filters.Path, .. action.Targets.Select(target => target.Filters.Path)];
        if (paths.Any(path => path?.ReplacesPrefix == true) && matches.Exists(match => match.PathPrefix.Length == 0))
        {
            throw new UnsupportedValueException("ReplacePrefixMatch needs a match of the type PathPrefix");
        }

        return GatewayRuleChecks.Validate(action) is { } error ? throw new UnsupportedValueException(error) : action;
    }

    private static GatewayTarget TargetOf(BackendReference backend) => backend.Weight is < 0 or > WeightMax
        ? throw new UnsupportedValueException($"a weight must be from 0 to {WeightMax}")
        : new GatewayTarget { Weight = backend.Weight ?? 1, Filters = FilterTranslator.Filters(backend.Filters ?? []) };

    private static TimeSpan TimeoutOf(string? text) =>
        GoDuration.TryParse(text ?? "0s", out TimeSpan timeout, out _) && timeout >= TimeSpan.Zero && timeout <= TimeoutMax
            ? timeout
            : throw new UnsupportedValueException($"the timeout \"{text}\" is not a duration of at most {TimeoutMax.TotalHours}h");

    public static void RefuseUnknownFields(OpenPart part)
    {
        if (part.UnknownFields?.Keys.FirstOrDefault() is { } field)
        {
            throw new UnsupportedValueException($"the field {field} is not supported");
        }
    }
}
