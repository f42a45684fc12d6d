using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Applies BackendTLSPolicies to the backends of one Gateway. A policy that is invalid never leads to plain text.</summary>
/// <param name="identity">The certificate that the Gateway presents to backends, or null.</param>
internal sealed class TlsPolicyResolver(GatewayApiInput input, AuthorityResolver authorities, SecretReference? identity)
{
    private const string SystemRoots = "System";
    private const string HostnameType = "Hostname";
    private const string UriType = "URI";

    /// <summary>By Service, from the oldest policy to the newest. The section is the name of a port, or null for all.</summary>
    private readonly ILookup<ObjectKey, (BackendTlsPolicy Policy, string? Section)> _targets = input.TlsPolicies
        .OldestFirst()
        .SelectMany(policy => policy.Spec?.TargetRefs ?? [], (policy, target) => (Policy: policy, Target: target))
        .Where(one => one.Target is { Group: null or "", Kind: "Service", Name: not null })
        .ToLookup(one => new ObjectKey(one.Policy.Namespace(), one.Target.Name!), one => (one.Policy, one.Target.SectionName));

    /// <summary>A policy for the port takes precedence over one for the whole Service.</summary>
    public BackendTlsPolicy? Find(ObjectKey service, V1ServicePort port) => Oldest(service, port.Name) ?? Oldest(service, section: null);

    /// <summary>Fails a backend in plain text if a policy that cannot be decoded may target its Service. Null if there is none.</summary>
    public ResolvedBackend? FailIfUnreadable(ObjectKey service)
    {
        IEnumerable<ObjectKey> unreadable = input.UnreadableTlsPolicies.Keys.Where(policy => policy.Namespace == service.Namespace);
        return unreadable.Select(static policy => policy.ToString()).Min(StringComparer.Ordinal) is { } name
            ? Fail($"the BackendTLSPolicy {name} cannot be read by the operator, and may apply to the Service {service}")
            : null;
    }

    /// <summary>Adds TLS to a backend in plain text, or fails it.</summary>
    public ResolvedBackend Apply(BackendTlsPolicy policy, GatewayBackend backend)
    {
        PolicyOutcome outcome = Evaluate(policy);
        if (outcome.Refusal is { } refusal)
        {
            return Fail($"the BackendTLSPolicy {ObjectKey.Of(policy)} is not accepted: {refusal.Message}");
        }

        if (identity?.WhyUnusable(input) is not null)
        {
            return Fail("the certificate that the Gateway presents to backends is invalid: see its conditions");
        }

        BackendValidationSpec validation = policy.Spec.Validation!;
        IReadOnlyList<SubjectAltNameSpec> names = validation.SubjectAltNames ?? [];
        var tls = new GatewayBackendTls
        {
            Hostname = validation.Hostname!,
            DnsNames = [.. names.Where(name => name.Type == HostnameType).Select(name => name.Hostname!)],
            Uris = [.. names.Where(name => name.Type == UriType).Select(name => name.Uri!)],
            Authority = outcome.Authority?.Authority?.Name ?? "",
            UsesSystemRoots = validation.WellKnownCACertificates == SystemRoots,
            ClientCertificate = identity is null ? "" : CertificateSecret.NameOf(identity.Key),
        };
        return new ResolvedBackend(backend with { Tls = tls }) { Authority = outcome.Authority?.Authority };
    }

    /// <summary>A policy for a port that the Service does not have applies to nothing, but was probably meant for this backend.</summary>
    /// <returns>Null unless the backend is called in plain text, and its Service has such a policy.</returns>
    public string? WarnOfPlainText(ResolvedBackend resolved)
    {
        if (resolved is not { PolicyTarget: { } key, Backend: { Tls: null, Kind: not GatewayBackend.Mesh } }
            || !input.Services.TryGetValue(key, out V1Service? service))
        {
            return null;
        }

        return _targets[key].Select(one => one.Section).FirstOrDefault(section => LacksPort(service, section)) is { } name
            ? $"it calls the Service {key} in plain text: a BackendTLSPolicy names the port {name}, which that Service does not have"
            : null;
    }

    /// <summary>One for each policy that targets any of the Services.</summary>
    public IEnumerable<PolicyOutcome> OutcomesFor(IEnumerable<ObjectKey> services) => services
        .SelectMany(service => _targets[service], (service, one) => (one.Policy, Fault: CheckTarget(service, one.Policy, one.Section)))
        .GroupBy(one => one.Policy, one => one.Fault)
        .Select(faults => Evaluate(faults.Key, faults.FirstOrDefault(fault => fault is not null)));

    private static ResolvedBackend Fail(string message) => new(Backend: null, new Objection("UnsupportedProtocol", message));

    private static string? FindError(BackendTlsPolicySpec spec)
    {
        if (spec.Options?.Keys.FirstOrDefault() is { } option)
        {
            return $"the option {option} is not supported";
        }

        return spec.Validation switch
        {
            not { Hostname.Length: > 0 } => "validation.hostname is required",
            { WellKnownCACertificates: not (null or "" or SystemRoots) } => $"wellKnownCACertificates can only be {SystemRoots}",
            { WellKnownCACertificates: SystemRoots, CaCertificateRefs: [_, ..] } => "wellKnownCACertificates excludes caCertificateRefs",
            { SubjectAltNames: { } names } when !names.All(IsValid) => "each of subjectAltNames needs a type and its value",
            _ => null,
        };
    }

    private static bool LacksPort(V1Service service, string? section) =>
        section is not null && service.Spec.Ports?.Any(port => port.Name == section) != true;

    private static bool IsValid(SubjectAltNameSpec name) =>
        name is { Type: HostnameType, Hostname.Length: > 0 } or { Type: UriType, Uri.Length: > 0 };

    private BackendTlsPolicy? Oldest(ObjectKey service, string? section) =>
        _targets[service].FirstOrDefault(one => one.Section == section).Policy;

    private Objection? CheckTarget(ObjectKey key, BackendTlsPolicy policy, string? section)
    {
        if (!input.Services.TryGetValue(key, out V1Service? service))
        {
            return new Objection("TargetNotFound", $"the Service {key} does not exist");
        }

        if (LacksPort(service, section))
        {
            return new Objection("TargetNotFound", $"the Service {key} has no port named {section}");
        }

        BackendTlsPolicy oldest = Oldest(key, section)!;
        return oldest == policy ? null : new Objection("Conflicted", $"the older policy {oldest.Name()} has the same target");
    }

    private PolicyOutcome Evaluate(BackendTlsPolicy policy, Objection? targetFault = null)
    {
        BackendValidationSpec? validation = policy.Spec.Validation;
        ResolvedAuthority? authority =
            validation?.WellKnownCACertificates is null or "" ? authorities.Resolve(policy, validation?.CaCertificateRefs) : null;
        Objection? invalid = FindError(policy.Spec) is { } error ? new Objection("Invalid", error) : null;
        return new PolicyOutcome(policy, targetFault ?? invalid ?? authority?.Refusal, authority);
    }
}
