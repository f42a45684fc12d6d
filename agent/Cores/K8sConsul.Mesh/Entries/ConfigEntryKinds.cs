using K8sConsul.Go;
using K8sConsul.Mesh.Rules;
using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Mesh;

/// <summary>The registry of kinds: how each is decoded, normalized, validated and authorized.</summary>
public static class ConfigEntryKinds
{
    public const string ServiceDefaults = "service-defaults";
    public const string ProxyDefaults = "proxy-defaults";
    public const string ServiceRouter = "service-router";
    public const string ServiceSplitter = "service-splitter";
    public const string ServiceResolver = "service-resolver";
    public const string ServiceIntentions = "service-intentions";
    public const string IngressGateway = "ingress-gateway";
    public const string TerminatingGateway = "terminating-gateway";
    public const string Mesh = "mesh";
    public const string ExportedServices = "exported-services";

    private const string NoApiGateway = "there is no API gateway; use an ingress-gateway";
    private const string Enterprise = "it is a Consul Enterprise feature";

    private static readonly Dictionary<string, Definition> Definitions = new Definition[]
    {
        Typed<ServiceDefaultsEntry>(ServiceDefaults, AclScope.Service, AclScope.Service, DefaultsRules.Validate, DefaultsRules.Normalize),
        Typed<ProxyDefaultsEntry>(ProxyDefaults, read: null, AclScope.Mesh, DefaultsRules.Validate),
        Typed<ServiceRouterEntry>(ServiceRouter, AclScope.Service, AclScope.Service, RoutingRules.Validate, RoutingRules.Normalize),
        Typed<ServiceSplitterEntry>(ServiceSplitter, AclScope.Service, AclScope.Service, RoutingRules.Validate, RoutingRules.Normalize),
        Typed<ServiceResolverEntry>(ServiceResolver, AclScope.Service, AclScope.Service, ResolverRules.Validate),
        Typed<ServiceIntentionsEntry>(
            ServiceIntentions, AclScope.Intentions, AclScope.Intentions, IntentionRules.Validate, IntentionRules.Normalize),
        Typed<IngressGatewayEntry>(IngressGateway, AclScope.Service, AclScope.Mesh, GatewayRules.Validate, GatewayRules.Normalize),
        Typed<TerminatingGatewayEntry>(TerminatingGateway, AclScope.Service, AclScope.Mesh, GatewayRules.Validate),
        Typed<MeshEntry>(Mesh, read: null, AclScope.Mesh, MeshRules.Validate),
        Typed<ExportedServicesEntry>(ExportedServices, AclScope.Mesh, AclScope.Mesh, ExportRules.Validate, ExportRules.Normalize),
        Opaque("api-gateway", NoApiGateway),
        Opaque("bound-api-gateway", NoApiGateway),
        Opaque("http-route", NoApiGateway),
        Opaque("tcp-route", NoApiGateway),
        Opaque("inline-certificate", NoApiGateway),
        Opaque("file-system-certificate", NoApiGateway),
        Opaque("jwt-provider", "the proxy does not verify JWTs"),
        Opaque("sameness-group", Enterprise),
        Opaque("control-plane-request-limit", Enterprise),
    }.ToDictionary(static definition => definition.Kind, StringComparer.Ordinal);

    /// <summary>All kinds of Consul 1.22, sorted.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Definitions.Keys.Order(StringComparer.Ordinal)];

    public static bool IsKnown(string kind) => Definitions.ContainsKey(kind);

    /// <summary>Consul's error for an unknown kind.</summary>
    public static string Invalid(string kind) => $"invalid config entry kind: {kind}";

    /// <summary>The name of a kind's only entry; null if there can be many.</summary>
    public static string? FixedName(string kind) => kind switch
    {
        ProxyDefaults => ProxyDefaultsEntry.EntryName,
        Mesh => MeshEntry.EntryName,
        ExportedServices => ExportedServicesEntry.EntryName,
        _ => null,
    };

    /// <summary>An entry without content, which tells the rights needed to read or delete that name.</summary>
    public static ConfigEntry Empty(string kind, string name) => MeshTree.DecodeEntry(tree: null, strict: false, kind) with { Name = name };

    internal static Definition Of(string kind) => Definitions.GetValueOrDefault(kind) ?? Opaque(kind, "the kind is unknown");

    private static Definition Typed<T>(string kind, AclScope? read, AclScope write, Func<T, string?> validate, Func<T, T>? normalize = null)
        where T : ConfigEntry, IMeshRecord<T> => new(
            kind,
            read,
            write,
            static input => Named(input.Decode<T>()),
            entry => Named(normalize?.Invoke((T)entry) ?? entry),
            entry => validate((T)entry));

    private static Definition Opaque(string kind, string reason) => new(
        kind,
        AclScope.Mesh,
        AclScope.Mesh,
        input => new OpaqueEntry(kind, input),
        static entry => entry,
        _ => $"config entries of the kind {GoText.Quote(kind)} are not supported: {reason}");

    private static ConfigEntry Named(ConfigEntry entry) =>
        entry.Name.Length == 0 && FixedName(entry.Kind) is { } name ? entry with { Name = name } : entry;

    /// <param name="Read">Null if anyone may read: every proxy needs the entry.</param>
    internal sealed record Definition(
        string Kind,
        AclScope? Read,
        AclScope Write,
        Func<InputRecord, ConfigEntry> Decode,
        Func<ConfigEntry, ConfigEntry> Normalize,
        Func<ConfigEntry, string?> Validate);
}
