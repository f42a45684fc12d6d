using System.Text;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>All that follows for one Gateway: its listeners, the outcomes of routes and policies, and the model for its pods.</summary>
internal sealed class GatewayPlan
{
    /// <summary>It is no field of a GatewayParameters, because an operator of 2.2 refuses one with an unknown field.</summary>
    private const string ExactGuardsAnnotation = "k8sconsul.io/exact-guards";

    private readonly BackendResolver _backends;
    private readonly AuthorityResolver _authorities;
    private readonly ExtensionResolver _extensions;

    /// <param name="routes">Those that name this Gateway or one of its ListenerSets, from the oldest to the newest.</param>
    public GatewayPlan(KubeGateway gateway, IEnumerable<TranslatedRoute> routes, GatewayApiInput input, ServiceEndpoints endpoints)
    {
        Gateway = gateway;
        Input = input;
        Mesh = GatewayMesh.Of(gateway, input, out string whyNoMesh);
        Parameters = ParameterResolver.OfGateway(gateway, input, out Objection? invalidParameters);
        ClientCertificate = SecretReference.ClientCertificateOf(gateway);
        _authorities = new AuthorityResolver(input);
        string own = gateway.Namespace();
        _extensions = new ExtensionResolver(input, [.. new[] { own, Mesh?.Namespace ?? own }.Distinct(StringComparer.Ordinal)]);
        var policies = new TlsPolicyResolver(input, _authorities, ClientCertificate);
        _backends = new BackendResolver(input, endpoints, policies, Mesh, whyNoMesh);

        var guards = new GatewayPolicies(gateway, input, _extensions, _backends);
        Listeners = [.. GatewayListeners.Plan(gateway, input, _authorities, guards).Select(listener => new ListenerRoutes(listener))];
        Overlapping = ListenerPorts.FindOverlapping(Listeners.Select(one => one.Listener));
        Refusal = invalidParameters ?? CheckSpec();

        Attachments = Attach(routes);
        Policies = [.. policies.OutcomesFor(PolicyTargets())];
        PlainTextWarnings = FindPlainText(policies);
        Certificates = [.. CertificatesInUse().Distinct().Order()];
        IsIncomplete = HasUnreadObjects();
        Model = BuildModel();
    }

    public KubeGateway Gateway { get; }

    public GatewayApiInput Input { get; }

    public GatewayMesh? Mesh { get; }

    /// <summary>With the defaults. Null if they are invalid, which is a <see cref="Refusal"/>.</summary>
    public GatewayParameters? Parameters { get; }

    /// <summary>The certificate for backends, or null if the Gateway names none.</summary>
    public SecretReference? ClientCertificate { get; }

    /// <summary>The Gateway's own, and then those of the ListenerSets that it allows.</summary>
    public IReadOnlyList<ListenerRoutes> Listeners { get; }

    /// <inheritdoc cref="ListenerPorts.FindOverlapping"/>
    public IReadOnlySet<ListenerPlan> Overlapping { get; }

    /// <summary>Why it is not Accepted. Its Deployment and Service then stay as they are, but running pods still get the model.</summary>
    public Objection? Refusal { get; }

    public IReadOnlyList<RouteAttachment> Attachments { get; }

    /// <summary>For the policies of the Services that attached routes use.</summary>
    public IReadOnlyList<PolicyOutcome> Policies { get; }

    /// <summary>By <see cref="TranslatedRoute.Name"/>. See <see cref="TlsPolicyResolver.WarnOfPlainText"/>.</summary>
    public ILookup<string, string> PlainTextWarnings { get; }

    /// <summary>The Secrets of the model's certificates.</summary>
    public IReadOnlyList<ObjectKey> Certificates { get; }

    /// <summary>A Secret or ConfigMap has not been read since the operator started, so the model would take it from the pods.</summary>
    public bool IsIncomplete { get; }

    public GatewayModel Model { get; }

    /// <summary>The key of all objects that the Gateway owns.</summary>
    public ObjectKey Parts => new(Gateway.Namespace(), GatewayParts.NameOf(Gateway.Name()));

    public V1Deployment? Deployment => Input.Deployments.GetValueOrDefault(Parts);

    public V1Service? Service =>
        Input.Services.GetValueOrDefault(Parts) is { } found && GatewayParts.IsOwned(found, Gateway) ? found : null;

    /// <summary>Pods are started only if there is something to serve.</summary>
    public bool CanServe => Refusal is null && Listeners.Any(one => one.Listener.IsServed);

    /// <summary>The Deployment must stay as it is, because new pods could not join the mesh that its pods are in.</summary>
    public bool KeepsPods => Mesh is { Layout: null };

    /// <summary>The Services whose changes affect this plan.</summary>
    public IEnumerable<ObjectKey> Services => _backends.Services.Append(Parts);

    /// <summary>The ConfigMaps with CA certificates that this plan has asked for.</summary>
    public IEnumerable<ObjectKey> ConfigMaps => _authorities.ConfigMaps;

    /// <summary>The Secrets that a Gateway and its ListenerSets name and may read.</summary>
    public static IEnumerable<ObjectKey> SecretsOf(KubeGateway gateway, GatewayApiInput input) =>
        GatewayListeners.CertificatesOf(gateway, input)
            .Append(SecretReference.ClientCertificateOf(gateway))
            .Where(reference => reference is not null && reference.WhyUnreadable(input) is null)
            .Select(reference => reference!.Key);

    /// <param name="owner">The Gateway or a ListenerSet.</param>
    public ListenerRoutes[] ListenersOf(GatewayApiObject owner) => [.. Listeners.Where(one => one.Listener.Owner == owner)];

    /// <summary>Each name once, in an order that keeps the model stable.</summary>
    private static T[] ByName<T>(IEnumerable<T?> items, Func<T, string> nameOf)
        where T : class => [.. items.OfType<T>().DistinctBy(nameOf, StringComparer.Ordinal).OrderBy(nameOf, StringComparer.Ordinal)];

    private Objection? CheckSpec()
    {
        KubeGatewaySpec spec = Gateway.Spec;
        IEnumerable<string> keys = [.. spec.Infrastructure?.Labels?.Keys ?? [], .. spec.Infrastructure?.Annotations?.Keys ?? []];
        if (keys.FirstOrDefault(GatewayParts.IsReservedKey) is { } reserved)
        {
            return new Objection("InvalidParameters", $"spec.infrastructure cannot set {reserved}, which would change what the pods are");
        }

        if (Gateway.Metadata.Annotation(ExactGuardsAnnotation) is not (null or "true" or "false"))
        {
            return new Objection("InvalidParameters", $"the annotation {ExactGuardsAnnotation} must be true or false");
        }

        // An IP address without a value asks for what every gateway gets.
        if (spec.Addresses.Any(address => address is not { Type: null or "IPAddress", Value: null or "" }))
        {
            return new Objection("UnsupportedAddress", "spec.addresses is not supported: the Service of the gateway gets its address");
        }

        if (spec.DefaultScope is not (null or "None"))
        {
            return new Objection("Invalid", "spec.defaultScope is not supported");
        }

        return Listeners.Any(one => one.Listener.Refusal is null)
            ? null
            : new Objection("ListenersNotValid", "no listener is accepted: see status.listeners");
    }

    private RouteAttachment[] Attach(IEnumerable<TranslatedRoute> routes)
    {
        var binder = new RouteBinder(Listeners, _backends, _extensions);
        return
        [
            .. from route in routes
               from parent in route.Source.Spec.ParentRefs ?? []
               where Input.GatewayOf(route.Source, parent) == ObjectKey.Of(Gateway)
               select binder.Attach(route, parent),
        ];
    }

    private static IEnumerable<ResolvedBackend> BackendsOf(IReadOnlyList<ListenerRoutes> listeners) =>
    [
        .. listeners.SelectMany(one => one.Routes).Distinct().SelectMany(route => route.Backends),
        .. listeners.SelectMany(one => one.Listener.Guards.Backends),
    ];

    private IEnumerable<ObjectKey> PolicyTargets() => BackendsOf(Listeners)
        .Select(backend => backend.PolicyTarget)
        .OfType<ObjectKey>()
        .Distinct();

    private ILookup<string, string> FindPlainText(TlsPolicyResolver policies) => Listeners.SelectMany(one => one.Routes)
        .Where(_ => Policies.Count > 0)
        .SelectMany(route => route.Backends.Select(policies.WarnOfPlainText).OfType<string>(), (route, text) => (route.Name, Text: text))
        .Distinct()
        .ToLookup(one => one.Name, one => one.Text, StringComparer.Ordinal);

    private IEnumerable<ObjectKey> CertificatesInUse()
    {
        IEnumerable<ObjectKey> served = Listeners.SelectMany(one => one.Listener.Certificates);
        return ClientCertificate is { } client && client.WhyUnusable(Input) is null ? served.Append(client.Key) : served;
    }

    private bool HasUnreadObjects() =>
        SecretsOf(Gateway, Input).Any(key => Input.SecretOf(Gateway, key) is null)
        || Listeners.Any(one => one.Listener.Tls?.Clients?.IsPending == true)
        || Policies.Any(outcome => outcome.Authority?.IsPending == true);

    private GatewayModel BuildModel()
    {
        ListenerRoutes[] served = [.. Listeners.Where(one => one.Listener.IsServed)];
        ResolvedRoute[] routes = [.. served.SelectMany(one => one.Routes).Distinct()];
        ResolvedBackend[] backends = [.. BackendsOf(served)];
        IEnumerable<GatewayAuthority?> authorities =
            served.Select(one => one.Listener.Tls?.Clients?.Authority).Concat(backends.Select(backend => backend.Authority));
        IEnumerable<JwtProvider> providers =
            routes.SelectMany(route => route.Providers).Concat(served.SelectMany(one => one.Listener.Guards.Providers));
        return new GatewayModel
        {
            Listeners = [.. Listeners.Where(one => one.Listener.IsBound).Select(one => one.ToModel())],
            Backends = ByName(backends.Select(one => one.Backend), backend => backend.Name),
            Certificates = [.. Certificates.Select(CertificateOf)],
            Authorities = ByName(authorities, authority => authority.Name),
            JwtProviders = ByName(providers, provider => provider.Name),
            AccessLogs = Input.Settings.AccessLogs ? new AccessLogsConfig { Enabled = true } : null,
            ExactGuards = Gateway.Metadata.Annotation(ExactGuardsAnnotation) == "true",
            Forwarding = Parameters is null ? LastValidForwarding() : ParameterResolver.ForwardingOf(Parameters),
        };
    }

    private GatewayCertificate CertificateOf(ObjectKey secret) =>
        new() { Name = CertificateSecret.NameOf(secret), Digest = Input.SecretOf(Gateway, secret)!.Digest };

    /// <summary>Without its trusted proxies, a gateway would refuse the PROXY protocol, or take its balancer for the client.</summary>
    private GatewayForwarding? LastValidForwarding() => Deployment?.Metadata.Annotation(GatewayParts.ForwardingAnnotation) is { } json
        ? MeshJson.Parse<GatewayForwarding>(Encoding.UTF8.GetBytes(json))
        : null;
}
