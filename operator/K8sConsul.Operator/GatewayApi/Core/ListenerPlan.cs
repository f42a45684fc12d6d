using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Operator.Gateways;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>One listener of a Gateway: whether it is valid, and which routes it admits.</summary>
internal sealed class ListenerPlan
{
    private const string Http = "HTTP";
    private const string Https = "HTTPS";
    private const string MinVersionOption = "api-gateway.consul.hashicorp.com/tls_min_version";
    private const string MaxVersionOption = "api-gateway.consul.hashicorp.com/tls_max_version";

    private const int PrivilegedPortMax = 1023;

    /// <summary>Pods are not root, so they add this to a privileged port. The result is above Linux's range of ephemeral ports.</summary>
    private const int PrivilegedPortOffset = 61000;

    private static readonly string[] RouteKinds = [KubeRoute.HttpKind, KubeRoute.GrpcKind];

    private readonly KubeGateway _gateway;
    private readonly GatewayApiInput _input;
    private readonly List<ObjectKey> _certificates = [];

    public ListenerPlan(KubeGateway gateway, ListenerSpec spec, GatewayApiInput input)
    {
        _gateway = gateway;
        _input = input;
        Spec = spec;
        if (!HasKnownProtocol(spec))
        {
            Refusal = new Objection("UnsupportedProtocol", $"the protocol {spec.Protocol} is not supported: use {Http} or {Https}");
            return;
        }

        Conflict = FindConflict();
        Refusal = Conflict ?? CheckPort();
        IsBound = Refusal is null;
        Refusal ??= CheckTls();

        IReadOnlyList<RouteGroupKind> asked =
            spec.AllowedRoutes?.Kinds is [_, ..] listed ? listed : [.. RouteKinds.Select(kind => new RouteGroupKind(null, kind))];
        Kinds = [.. asked.Where(IsRouteKind).Select(kind => kind.Kind!).Distinct(StringComparer.Ordinal)];
        Unresolved = UsesTls ? ResolveCertificates() : null;
        if (asked.FirstOrDefault(kind => !IsRouteKind(kind)) is { } unknown)
        {
            Unresolved ??= new Objection("InvalidRouteKinds", $"routes of the kind {unknown.Kind} are not supported");
        }

        Unresolved ??= FindBadRenewal();
    }

    public ListenerSpec Spec { get; }

    public string Hostname => Spec.Hostname ?? "";

    public bool UsesTls => Spec.Protocol == Https;

    public int BindPort => BindPortOf(Spec.Port);

    /// <summary>Why it is not Accepted.</summary>
    public Objection? Refusal { get; }

    public Objection? Conflict { get; }

    /// <summary>Why it has no ResolvedRefs.</summary>
    public Objection? Unresolved { get; }

    /// <summary>Names each expired certificate that it serves. That alone changes the status of no condition.</summary>
    public IEnumerable<string> ExpiryWarnings => Certificates
        .Where(key => _input.SecretOf(_gateway, key)!.HasExpired)
        .Select(key => $"the certificate that is served for the Secret {key} has expired");

    /// <summary>
    /// Whether it is in the model. One that is bound but not served still takes the requests for its host name, which would otherwise reach
    /// the routes of a less specific listener.
    /// </summary>
    public bool IsBound { get; }

    public bool IsServed => Refusal is null && Kinds.Count > 0 && (!UsesTls || _certificates.Count > 0);

    public IReadOnlyList<string> Kinds { get; } = [];

    /// <summary>The Secrets that are permitted and valid.</summary>
    public IReadOnlyList<ObjectKey> Certificates => IsServed ? _certificates : [];

    /// <summary>The Secrets that it may read.</summary>
    public static IEnumerable<ObjectKey> SecretsOf(KubeGateway gateway, ListenerSpec? listener, GatewayApiInput input) =>
        (listener is { Protocol: Https, Tls.CertificateRefs: { } references } ? references : [])
            .Where(reference => CheckReference(gateway, reference, input) is null)
            .Select(reference => KeyOf(gateway, reference));

    public bool IsNamedBy(TargetReference parent) =>
        (parent.SectionName ?? Spec.Name) == Spec.Name && (parent.Port ?? Spec.Port) == Spec.Port;

    public bool Admits(KubeRoute route)
    {
        AllowedNamespaces? allowed = Spec.AllowedRoutes?.Namespaces;
        return Kinds.Contains(route.Kind, StringComparer.Ordinal) && (allowed?.From ?? "Same") switch
        {
            "All" => true,
            "Same" => route.Namespace() == _gateway.Namespace(),
            "Selector" => allowed!.Selector is { } selector
                && _input.Namespaces.TryGetValue(new ObjectKey("", route.Namespace()), out V1Namespace? found)
                && Selects(selector, found.Metadata),
            _ => false,
        };
    }

    /// <summary>The host names that this listener and a route have in common.</summary>
    public string[] HostnamesOf(KubeRoute route) => GatewayHostnames.Intersect(Hostname, route.Spec.Hostnames ?? []);

    public GatewayListener ToModel(IReadOnlyList<GatewayHost> hosts) => new()
    {
        Name = Spec.Name,
        Port = Spec.Port,
        BindPort = BindPort,
        Protocol = GatewayListener.Http,
        Hostname = Hostname,
        Tls = UsesTls ? new() { Certificates = [.. Certificates.Select(CertificateSecret.NameOf)], Policy = Policy() } : null,
        Hosts = IsServed ? hosts : [],
    };

    private static bool HasKnownProtocol(ListenerSpec listener) => listener.Protocol is Http or Https;

    private static bool IsRouteKind(RouteGroupKind kind) =>
        kind.Group is null or GatewayApiObject.Group && RouteKinds.Contains(kind.Kind, StringComparer.Ordinal);

    private static int BindPortOf(int port) => port <= PrivilegedPortMax ? port + PrivilegedPortOffset : port;

    private static bool Selects(LabelSelectorSpec selector, V1ObjectMeta metadata) =>
        (selector.MatchLabels?.All(label => metadata.Label(label.Key) == label.Value) ?? true)
        && (selector.MatchExpressions ?? []).All(rule => (rule.Operator, metadata.Label(rule.Key)) switch
        {
            ("In", { } value) => rule.Values?.Contains(value) == true,
            ("NotIn", var value) => value is null || rule.Values?.Contains(value) != true,
            ("Exists", not null) or ("DoesNotExist", null) => true,
            _ => false,
        });

    private static ObjectKey KeyOf(KubeGateway gateway, TargetReference secret) =>
        new(secret.Namespace ?? gateway.Namespace(), secret.Name ?? "");

    private static Objection? CheckReference(KubeGateway gateway, TargetReference? reference, GatewayApiInput input)
    {
        if (reference is not { Group: null or "", Kind: null or "Secret", Name.Length: > 0 })
        {
            return new Objection("InvalidCertificateRef", $"the certificate {reference?.Name} must be a Secret of the core group");
        }

        ObjectKey key = KeyOf(gateway, reference);
        return input.Permits(gateway, "", "Secret", key)
            ? null
            : new Objection("RefNotPermitted", $"no ReferenceGrant in {key.Namespace} lets this Gateway use the Secret {key.Name}");
    }

    private Objection? FindConflict()
    {
        ListenerSpec[] others =
            [.. _gateway.Spec.Listeners.Where(HasKnownProtocol).Where(other => !ReferenceEquals(other, Spec) && other.Port == Spec.Port)];
        if (Array.Find(others, other => other.Protocol != Spec.Protocol) is { } different)
        {
            return new Objection("ProtocolConflict", $"the listener {different.Name} uses the same port for {different.Protocol}");
        }

        return Array.Find(others, other => (other.Hostname ?? "") == Hostname) is { } twin
            ? new Objection("HostnameConflict", $"the listener {twin.Name} has the same port and host name")
            : null;
    }

    private Objection? CheckPort()
    {
        bool isTaken = _gateway.Spec.Listeners.Any(other => other.Port != Spec.Port && BindPortOf(other.Port) == Spec.Port);
        return Spec.Port is < 1 or > ushort.MaxValue || GatewayPod.IsReservedPort(Spec.Port) || isTaken
            ? new Objection("PortUnavailable", $"the gateway's pods cannot use port {Spec.Port} for this listener")
            : null;
    }

    private Objection? CheckTls()
    {
        if (!UsesTls)
        {
            return Spec.Tls is null ? null : new Objection("UnsupportedValue", $"a listener with tls needs the protocol {Https}");
        }

        if (Spec.Tls?.Mode is not (null or "Terminate"))
        {
            return new Objection("UnsupportedValue", $"the TLS mode {Spec.Tls.Mode} is not supported");
        }

        if (_gateway.Spec.Tls?.Frontend is not null)
        {
            return new Objection("UnsupportedValue", "gateways do not validate client certificates, as spec.tls.frontend demands");
        }

        foreach ((string name, string value) in Spec.Tls?.Options?.AsEnumerable() ?? [])
        {
            if (name is not (MinVersionOption or MaxVersionOption) || value is not ("TLSv1_2" or "TLSv1_3"))
            {
                return new Objection("UnsupportedValue", $"the TLS option {name}={value} is not supported");
            }
        }

        return Option(MinVersionOption) == "TLSv1_3" && Option(MaxVersionOption) == "TLSv1_2"
            ? new Objection("UnsupportedValue", "the lowest TLS version is above the highest")
            : null;
    }

    private DirectionalTlsConfig Policy() => Refusal is null
        ? new DirectionalTlsConfig { TlsMinVersion = Option(MinVersionOption), TlsMaxVersion = Option(MaxVersionOption) }
        : new DirectionalTlsConfig();

    private string Option(string name) => Spec.Tls?.Options?.TryGetValue(name, out string? value) == true ? value : "";

    /// <returns>The first fault. The listener serves with its other certificates.</returns>
    private Objection? ResolveCertificates()
    {
        if (Spec.Tls?.CertificateRefs is not [_, ..] references)
        {
            return new Objection("InvalidCertificateRef", "the listener has no tls.certificateRefs");
        }

        Objection? first = null;
        foreach (TargetReference reference in references)
        {
            ObjectKey key = KeyOf(_gateway, reference);
            string? error = _input.SecretOf(_gateway, key) is { } secret ? secret.Error : "has not been read yet";
            Objection? fault = CheckReference(_gateway, reference, _input)
                ?? (error is null ? null : new Objection("InvalidCertificateRef", $"the Secret {key} {error}"));
            if (fault is null && !_certificates.Contains(key))
            {
                _certificates.Add(key);
            }

            first ??= fault;
        }

        return first;
    }

    private Objection? FindBadRenewal()
    {
        foreach (ObjectKey key in _certificates)
        {
            if (_input.SecretOf(_gateway, key)!.RenewalError is { } error)
            {
                return new Objection("InvalidCertificateRef", $"the Secret {key} {error}, so the listener keeps its last good certificate");
            }
        }

        return null;
    }
}
