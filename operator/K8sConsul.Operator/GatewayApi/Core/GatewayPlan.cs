using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Attaches routes to the listeners of one Gateway, and builds the model that its pods serve.</summary>
internal sealed class GatewayPlan
{
    /// <summary>A rule counts once for each of its matches, host names and listeners. Older routes get the room first.</summary>
    public const int RulesMax = 20_000;

    /// <summary>Each costs milliseconds to compile in every pod.</summary>
    public const int RegexCountMax = 1024;

    /// <summary>The model repeats a rule's filters for each match, so one route could otherwise grow to gigabytes.</summary>
    public const int RuleBytesMax = 24 * 1024 * 1024;

    private readonly BackendResolver _resolver;
    private readonly SortedDictionary<string, GatewayBackend> _backends = new(StringComparer.Ordinal);
    private readonly List<RouteAttachment> _attachments = [];
    private int _rules;
    private int _regexCount;
    private long _ruleBytes;

    /// <param name="routes">Those that name this Gateway, from the oldest to the newest.</param>
    public GatewayPlan(KubeGateway gateway, IEnumerable<TranslatedRoute> routes, GatewayApiInput input, ServiceEndpoints endpoints)
    {
        Gateway = gateway;
        Input = input;
        Mesh = GatewayMesh.Of(gateway, input, out string whyNoMesh);
        _resolver = new BackendResolver(input, endpoints, Mesh, whyNoMesh);
        Listeners = [.. gateway.Spec.Listeners.Select(listener => new ListenerRoutes(new ListenerPlan(gateway, listener, input)))];
        Refusal = CheckSpec();
        foreach (TranslatedRoute route in routes)
        {
            Attach(route);
        }

        Certificates = [.. Listeners.SelectMany(one => one.Listener.Certificates).Distinct().Order()];
        Model = new GatewayModel
        {
            Listeners = [.. Listeners.Where(one => one.Listener.IsBound).Select(one => one.ToModel())],
            Backends = [.. _backends.Values],
            Certificates = [.. Certificates.Select(CertificateOf)],
            AccessLogs = Input.Settings.AccessLogs ? new AccessLogsConfig { Enabled = true } : null,
        };
    }

    public KubeGateway Gateway { get; }

    public GatewayApiInput Input { get; }

    public GatewayMesh? Mesh { get; }

    public IReadOnlyList<ListenerRoutes> Listeners { get; }

    /// <summary>Why it is not Accepted. Its Deployment and Service then stay as they are, but running pods still get the model.</summary>
    public Objection? Refusal { get; }

    public IReadOnlyList<RouteAttachment> Attachments => _attachments;

    /// <summary>The Secrets of the model's certificates.</summary>
    public IReadOnlyList<ObjectKey> Certificates { get; }

    public GatewayModel Model { get; }

    /// <summary>The key of all objects that the Gateway owns.</summary>
    public ObjectKey Parts => new(Gateway.Namespace(), GatewayParts.NameOf(Gateway.Name()));

    public V1Deployment? Deployment => Input.Deployments.GetValueOrDefault(Parts);

    public V1Service? Service =>
        Input.Services.GetValueOrDefault(Parts) is { } found && GatewayParts.IsOwned(found, Gateway) ? found : null;

    /// <summary>Pods are started only if there is something to serve.</summary>
    public bool CanServe => Refusal is null && Listeners.Any(one => one.Listener.IsServed);

    /// <summary>A Secret has not been read since the operator started, so the model would take a certificate from the pods.</summary>
    public bool IsIncomplete =>
        Gateway.Spec.Listeners.SelectMany(listener => ListenerPlan.SecretsOf(Gateway, listener, Input))
            .Any(key => Input.SecretOf(Gateway, key) is null);

    /// <summary>The Services whose changes affect this plan.</summary>
    public IEnumerable<ObjectKey> Services => _resolver.Services.Append(Parts);

    private GatewayCertificate CertificateOf(ObjectKey secret) =>
        new() { Name = CertificateSecret.NameOf(secret), Digest = Input.SecretOf(Gateway, secret)!.Digest };

    private Objection? CheckSpec()
    {
        KubeGatewaySpec spec = Gateway.Spec;
        if (spec.Infrastructure?.ParametersRef is not null || Input.OwnClassOf(Gateway)?.Spec.ParametersRef is not null)
        {
            return GatewayApiStatus.HasParameters;
        }

        IEnumerable<string> keys = [.. spec.Infrastructure?.Labels?.Keys ?? [], .. spec.Infrastructure?.Annotations?.Keys ?? []];
        if (keys.FirstOrDefault(GatewayParts.IsReservedKey) is { } reserved)
        {
            return new Objection("InvalidParameters", $"spec.infrastructure cannot set {reserved}, which would change what the pods are");
        }

        if (spec.Addresses.Count > 0)
        {
            return new Objection("UnsupportedAddress", "spec.addresses is not supported: the Service of the gateway gets its address");
        }

        string? field = spec switch
        {
            { AllowedListeners.Namespaces.From: not (null or "None") } => "allowedListeners",
            { DefaultScope: not (null or "None") } => "defaultScope",
            { Tls.Backend: not null } => "tls.backend",
            _ => null,
        };
        if (field is not null)
        {
            return new Objection("Invalid", $"spec.{field} is not supported");
        }

        return Listeners.Any(one => one.Listener.Refusal is null)
            ? null
            : new Objection("ListenersNotValid", "no listener is accepted: see status.listeners");
    }

    private void Attach(TranslatedRoute route)
    {
        Objection? unresolved = route.UnresolvedFilter;
        List<GatewayRule> rules = [];
        List<GatewayBackend> backends = [];
        long bytes = 0;
        foreach (TranslatedRule rule in route.Rules)
        {
            ResolvedBackend[] resolved = [.. rule.Backends.Select(reference => _resolver.Resolve(route, reference))];
            unresolved ??= resolved.Select(one => one.Fault).OfType<Objection>().FirstOrDefault();
            backends.AddRange(resolved.Select(one => one.Backend).OfType<GatewayBackend>());
            GatewayTarget[] targets =
            [
                .. rule.Action.Targets.Zip(
                    resolved, (target, one) => target with { Backend = one.Backend?.Name ?? "", Error = one.Fault?.Message ?? "" }),
            ];
            rules.AddRange(rule.Matches.Select(match => rule.Action with { Match = match, Targets = targets }));
            bytes += rule.Bytes + (rule.Matches.Count * targets.Sum(target => (long)target.Backend.Length + target.Error.Length));
        }

        KubeRoute source = route.Source;
        foreach (TargetReference parent in (source.Spec.ParentRefs ?? []).Where(it => source.GatewayOf(it) == ObjectKey.Of(Gateway)))
        {
            _attachments.Add(new RouteAttachment(route, parent, Attach(route, parent, rules, bytes), unresolved));
        }

        if (Listeners.Any(one => one.Listener.IsServed && one.Contains(route)))
        {
            backends.ForEach(backend => _backends[backend.Name] = backend);
        }
    }

    /// <returns>Why this parent does not accept the route.</returns>
    private Objection? Attach(TranslatedRoute route, TargetReference parent, List<GatewayRule> rules, long bytes)
    {
        List<ListenerRoutes> candidates = [.. Listeners];
        if (!Keep(one => one.Listener.IsNamedBy(parent)))
        {
            return new Objection("NoMatchingParent", "the Gateway has no listener with this sectionName and port");
        }

        if (!Keep(one => one.Listener.Admits(route.Source)))
        {
            return new Objection("NotAllowedByListeners", "no listener admits a route of this kind from this namespace: see allowedRoutes");
        }

        if (!Keep(one => one.Listener.HostnamesOf(route.Source).Length > 0))
        {
            return new Objection("NoMatchingListenerHostname", "no listener has a host name in common with the route");
        }

        if (!Keep(one => !one.IsClaimedByOtherKind(route)))
        {
            return new Objection("HostnameConflict", "an older route of the other kind (HTTPRoute or GRPCRoute) lists this host name");
        }

        // Two references of one route may lead to the same listener.
        candidates.RemoveAll(one => one.Contains(route));
        if (!TryReserve(rules, bytes, copies: candidates.Sum(one => one.Listener.HostnamesOf(route.Source).Length)))
        {
            return new Objection(
                "UnsupportedValue",
                $"a Gateway has at most {RulesMax} rules of together {RuleBytesMax} bytes, and {RegexCountMax} regular expressions");
        }

        bool isAccepted = route.Faults is null || route.Rules.Any(rule => rule.IsServed);
        candidates.ForEach(one => one.Add(route, rules, isAccepted));
        return isAccepted ? null : new Objection("UnsupportedValue", route.Faults!);

        bool Keep(Predicate<ListenerRoutes> fits)
        {
            candidates = candidates.FindAll(fits);
            return candidates.Count > 0;
        }
    }

    private bool TryReserve(List<GatewayRule> rules, long bytes, int copies)
    {
        int ruleCount = _rules + (copies * rules.Count);
        int regexCount = _regexCount + (copies * rules.Sum(rule => MatchTranslator.RegexCount(rule.Match)));
        long ruleBytes = _ruleBytes + (copies * bytes);
        if (ruleCount > RulesMax || regexCount > RegexCountMax || ruleBytes > RuleBytesMax)
        {
            return false;
        }

        _rules = ruleCount;
        _regexCount = regexCount;
        _ruleBytes = ruleBytes;
        return true;
    }
}
