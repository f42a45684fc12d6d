using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The rules of a route with their backends and custom filters, as one Gateway serves them for one use.</summary>
internal sealed class ResolvedRoute
{
    private readonly TranslatedRoute _route;
    private readonly BackendUse _use;
    private readonly BackendResolver _backendResolver;
    private readonly ExtensionResolver _extensionResolver;
    private readonly List<GatewayRule> _rules = [];
    private readonly List<ResolvedBackend> _backends = [];
    private readonly List<JwtProvider> _providers = [];
    private long _bytes;

    public ResolvedRoute(TranslatedRoute route, BackendUse use, BackendResolver backends, ExtensionResolver extensions)
    {
        _route = route;
        _use = use;
        _backendResolver = backends;
        _extensionResolver = extensions;
        Unresolved = route.UnresolvedFilter;
        foreach ((int index, TranslatedRule rule) in route.Rules.Index())
        {
            GatewayRule action = WithExtensions(WithBackends(rule), rule, index);
            _rules.AddRange(rule.Matches.Select(match => action with { Match = match }));
        }
    }

    private ResolvedRoute(ResolvedRoute whole, IEnumerable<GatewayRule> errors)
    {
        _route = whole._route;
        _use = whole._use;
        _backendResolver = whole._backendResolver;
        _extensionResolver = whole._extensionResolver;
        _rules.AddRange(errors);
        _bytes = _rules.Sum(rule => (long)MeshJson.Serialize(rule).Length);
    }

    public string Name => _route.Name;

    /// <summary>One for each match.</summary>
    public IReadOnlyList<GatewayRule> Rules => _rules;

    /// <summary>One for each reference, including those of mirrors and of external authorization.</summary>
    public IReadOnlyList<ResolvedBackend> Backends => _backends;

    public IReadOnlyList<JwtProvider> Providers => _providers;

    /// <summary>Of one copy of <see cref="Rules"/> in the model.</summary>
    public GatewaySize Size => new(_rules.Count, _rules.Sum(rule => MatchTranslator.RegexCount(rule.Match)), _bytes);

    /// <summary>The first fault of a reference.</summary>
    public Objection? Unresolved { get; private set; }

    /// <summary>The same matches, each of which responds with an error.</summary>
    public ResolvedRoute Failing(string error) => new(this, _rules.Select(rule => rule.Failing(error)));

    /// <summary>One rule, which responds to every request with an error.</summary>
    public ResolvedRoute FailingAll(string error) =>
        new(this, [new GatewayRule { Route = _route.Name, Match = new HttpMatch { PathPrefix = "/" }, Error = error }]);

    /// <summary>A target without a backend fails its share of the requests. A mirror without one is left out.</summary>
    private GatewayRule WithBackends(TranslatedRule rule)
    {
        ResolvedBackend[] targets = [.. rule.Backends.Select(reference => _backendResolver.Resolve(_route.Source, _use, reference))];
        ResolvedBackend[] mirrors = [.. rule.Mirrors.Select(reference => _backendResolver.Resolve(_route.Source, _use, reference))];
        ResolvedBackend? auth = rule.AuthBackend is { } asked ? _backendResolver.Resolve(_route.Source, BackendUse.Http, asked) : null;
        _bytes += rule.Bytes;
        foreach (ResolvedBackend one in targets.Concat(mirrors).Append(auth).OfType<ResolvedBackend>())
        {
            _backends.Add(one);
            Unresolved ??= one.Fault;
            _bytes += (long)rule.Matches.Count * (one.Backend?.Name ?? one.Fault!.Message).Length;
        }

        return rule.Action with
        {
            ExternalAuth = auth?.AskedBy(rule.Action.ExternalAuth!),
            Targets =
            [
                .. rule.Action.Targets.Zip(
                    targets, (target, one) => target with { Backend = one.Backend?.Name ?? "", Error = one.Fault?.Message ?? "" }),
            ],
            Mirrors =
            [
                .. rule.Action.Mirrors.Zip(mirrors, (mirror, one) => mirror with { Backend = one.Backend?.Name ?? "" })
                    .Where(mirror => mirror.Backend.Length > 0),
            ],
        };
    }

    private GatewayRule WithExtensions(GatewayRule action, TranslatedRule rule, int index)
    {
        string? error = null;
        foreach (ResolvedExtension extension in rule.Extensions.Select(it => _extensionResolver.Resolve(_route.Source.Namespace(), it)))
        {
            if (extension.Fault is { } fault)
            {
                Unresolved ??= fault;
                _bytes += (long)rule.Matches.Count * fault.Message.Length;
                error ??= fault.Message;
                continue;
            }

            action = extension.ApplyTo(action, scope: $"{_route.Source.Kind}/{ObjectKey.Of(_route.Source)}/{index}");
            _providers.AddRange(extension.Providers);
            _bytes += (long)rule.Matches.Count * extension.Bytes;
        }

        return error is null ? action : action.Failing(error);
    }
}
