using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Translates the filters of a rule, including those that a backend cannot have.</summary>
internal sealed class RuleFilters
{
    private const int Percent = 100;

    private readonly List<BackendReference> _mirrorBackends = [];
    private readonly List<TargetReference> _extensions = [];

    /// <exception cref="UnsupportedValueException">Gateways do not enforce one of them.</exception>
    public RuleFilters(IEnumerable<FilterSpec> filters)
    {
        List<FilterSpec> others = [];
        foreach (FilterSpec filter in filters)
        {
            switch (filter)
            {
                case { Type: "RequestRedirect", RequestRedirect: { } redirect } when Action.Redirect is null:
                    Action = Action with { Redirect = FilterTranslator.RedirectOf(redirect) };
                    break;
                case { Type: "CORS", Cors: { } cors } when Action.Cors is null:
                    Action = Action with { Cors = CorsOf(cors) };
                    break;
                case { Type: "RequestMirror", RequestMirror: { BackendRef: { } backend } mirror }:
                    Action = Action with { Mirrors = [.. Action.Mirrors, MirrorOf(mirror)] };
                    _mirrorBackends.Add(backend);
                    break;
                case { Type: "ExternalAuth", ExternalAuth: { BackendRef: { } backend } auth } when Action.ExternalAuth is null:
                    Action = Action with { ExternalAuth = ExternalAuthOf(auth) };
                    AuthBackend = backend;
                    break;
                case { Type: "ExtensionRef", ExtensionRef: { } reference } when ExtensionResolver.IsKnown(reference):
                    AddExtension(reference);
                    break;
                default:
                    others.Add(filter);
                    break;
            }
        }

        Action = Action with { Filters = FilterTranslator.Filters(others) };
    }

    /// <summary>A rule that has only the filters. Its mirrors name no backends yet.</summary>
    public GatewayRule Action { get; } = new();

    /// <inheritdoc cref="TranslatedRule.Mirrors"/>
    public IReadOnlyList<BackendReference> MirrorBackends => _mirrorBackends;

    /// <inheritdoc cref="TranslatedRule.AuthBackend"/>
    public BackendReference? AuthBackend { get; }

    /// <inheritdoc cref="TranslatedRule.Extensions"/>
    public IReadOnlyList<TargetReference> Extensions => _extensions;

    private static GatewayCors CorsOf(CorsSpec cors) => new()
    {
        AllowOrigins = cors.AllowOrigins ?? [],
        AllowCredentials = cors.AllowCredentials == true,
        AllowMethods = cors.AllowMethods ?? [],
        AllowHeaders = cors.AllowHeaders ?? [],
        ExposeHeaders = cors.ExposeHeaders ?? [],
        MaxAge = cors.MaxAge ?? 0,
    };

    /// <summary>The API copies all headers of the response if the filter lists none.</summary>
    private static GatewayExternalAuth ExternalAuthOf(ExternalAuthSpec auth)
    {
        if (auth.Protocol != "HTTP" || auth.ForwardBody?.MaxSize > 0)
        {
            throw new UnsupportedValueException("ExternalAuth is supported only with the protocol HTTP, and without forwardBody");
        }

        HttpAuthSpec http = auth.Http ?? new();
        TranslatedRoute.RefuseUnknownFields(auth);
        TranslatedRoute.RefuseUnknownFields(http);
        return new GatewayExternalAuth
        {
            Service = auth.BackendRef!.Name ?? "",
            PathPrefix = http.Path is [_, ..] path ? path : "/",
            RequestHeaders = http.AllowedHeaders ?? [],
            ResponseHeaders = http.AllowedResponseHeaders is [_, ..] listed ? listed : [MeshNames.Wildcard],
        };
    }

    private static GatewayMirror MirrorOf(MirrorSpec mirror) => mirror switch
    {
        { Fraction: null } => new GatewayMirror { Numerator = mirror.Percent ?? Percent, Denominator = Percent },
        { Percent: null, Fraction: var share } =>
            new GatewayMirror { Numerator = share.Numerator, Denominator = share.Denominator ?? Percent },
        _ => throw new UnsupportedValueException("a mirror cannot have both a percent and a fraction"),
    };

    /// <summary>A rule of the model has one list of addresses, one set of limits and one JWT check, so a second would be lost.</summary>
    private void AddExtension(TargetReference reference)
    {
        if (_extensions.Exists(other => other.Kind == reference.Kind))
        {
            throw new UnsupportedValueException($"a rule can have only one {reference.Kind}");
        }

        _extensions.Add(reference);
    }
}
