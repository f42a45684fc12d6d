using K8sConsul.Mesh.ApiEntries;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.ConfigEntryKinds;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh;

/// <summary>
/// The rules across entries. Only what a change affects is checked, so an invalid imported entry does not block unrelated writes.
/// The result depends on the entries alone: every server reaches the same one.
/// </summary>
public static class ConfigEntryGraph
{
    private static readonly string[] ChainKinds = [ServiceRouter, ServiceSplitter, ServiceResolver];

    /// <summary>The reason to refuse writing a valid entry into <paramref name="entries"/>, or null.</summary>
    public static string? CheckWrite(IConfigEntries entries, ConfigEntry entry) => entry switch
    {
        ServiceIntentionsEntry intentions => Permissions(entries, intentions) ?? NewJwtRequirements(entries, intentions),
        IngressGatewayEntry gateway => Ingress(entries, gateway, static _ => true),
        OpaqueEntry { Kind: ApiGateway or HttpRoute } written =>
            GatewaySizeRules.CheckWrite(entries, new Changed(entries, entry.Kind, entry.Name, entry), written),
        _ => Permissive(entries, entry) ?? Dependents(entries, entry.Kind, entry.Name, entry),
    };

    /// <summary>The reason to refuse a deletion, or null.</summary>
    public static string? CheckDelete(IConfigEntries entries, string kind, string name) => entries.Find(kind, name) switch
    {
        null => null,

        // An imported provider that no proxy uses has no effect, and can be deleted like any such entry.
        { } entry when JwtProvider.Of(entry) is not null => JwtProviderUsers(entries, name),
        _ => Dependents(entries, kind, name, replacement: null),
    };

    /// <summary>The service itself, then all whose chains may include it. The service's own entries have no effect on that.</summary>
    public static IReadOnlyList<string> ServicesLeadingTo(string service, IConfigEntries entries)
    {
        List<string> found = [service];
        var seen = new HashSet<string>(found, StringComparer.Ordinal);
        for (int i = 0; i < found.Count; i++)
        {
            IEnumerable<ConfigEntry> referrers = entries.RelatedTo(found[i]).OrderBy(static link => Array.IndexOf(ChainKinds, link.Kind));
            found.AddRange(referrers.Select(static link => link.Name).Where(seen.Add));
        }

        return found;
    }

    /// <summary>What the stored entry already requires is not checked, so that a source can be removed from an imported one.</summary>
    private static string? NewJwtRequirements(IConfigEntries entries, ServiceIntentionsEntry intentions)
    {
        var stored = entries.Find(ServiceIntentions, intentions.Name) as ServiceIntentionsEntry ?? new();
        IEnumerable<string> added = JwtReferences.Of(intentions).Except(JwtReferences.Of(stored), StringComparer.Ordinal);
        return (stored.Jwt is { Providers.Count: > 0 } ? null : JwtProtocol(entries, intentions))
            ?? Each(added, name => When(
                entries.Find(ConfigEntryKinds.JwtProvider, name) is null,
                $"Referenced JWT Provider does not exist. Provider Name: {name}"));
    }

    /// <summary>Consul's rule. Routes do not count, because all their references may dangle.</summary>
    private static string? JwtProviderUsers(IConfigEntries entries, string name) =>
        Each(entries.OfKind(ServiceIntentions), intentions => When(
            JwtReferences.Of(intentions).Contains(name, StringComparer.Ordinal),
            $"cannot delete jwt provider config entry referenced by an intention. Provider name: {name}, destination: {intentions.Name}"));

    private static string? Permissive(IConfigEntries entries, ConfigEntry entry) => When(
        IsPermissive(entry) && !IsPermissive(entries.Find(entry.Kind, entry.Name))
            && entries.Mesh() is not { AllowEnablingPermissiveMutualTls: true },
        "cannot set MutualTLSMode=permissive because AllowEnablingPermissiveMutualTLS=false in the mesh config entry");

    private static bool IsPermissive(ConfigEntry? entry) =>
        entry is ServiceDefaultsEntry { MutualTlsMode: "permissive" } or ProxyDefaultsEntry { MutualTlsMode: "permissive" };

    private static string? Dependents(IConfigEntries before, string kind, string name, ConfigEntry? replacement)
    {
        if (kind is not (ProxyDefaults or ServiceDefaults or ServiceRouter or ServiceSplitter or ServiceResolver))
        {
            return null;
        }

        var after = new Changed(before, kind, name, replacement);
        bool isGlobal = kind == ProxyDefaults;
        IEnumerable<string> chains = isGlobal
            ? ChainKinds.SelectMany(after.OfKind).Select(static link => link.Name).Distinct(StringComparer.Ordinal)
            : ServicesLeadingTo(name, before);
        return Each(chains, service => Compile(after, service)) ?? (isGlobal || ProtocolChanges(name) ? ProtocolUsers() : null);

        bool ProtocolChanges(string service) => (isGlobal || service == name) && before.ProtocolOf(service) != after.ProtocolOf(service);

        string? ProtocolUsers()
        {
            ConfigEntry?[] own = [after.Find(ServiceIntentions, name)];
            IEnumerable<ConfigEntry?> intentions = isGlobal ? after.OfKind(ServiceIntentions) : own.AsEnumerable();
            return Each(intentions.OfType<ServiceIntentionsEntry>(), entry => ProtocolChanges(entry.Name) ? Intentions(after, entry) : null)
                ?? Each(after.OfKind(IngressGateway), entry => Ingress(after, (IngressGatewayEntry)entry, ProtocolChanges));
        }
    }

    /// <summary>Entries are replicated, so the check uses the same placeholder datacenter everywhere, as Consul does.</summary>
    private static string? Compile(IConfigEntries entries, string service) =>
        ChainCompiler.TryCompile(entries, new ChainRequest(service, "dc1", "consul"), out _, out string? error) ? null : error;

    private static string? Intentions(IConfigEntries entries, ServiceIntentionsEntry entry) =>
        Permissions(entries, entry) ?? JwtProtocol(entries, entry);

    private static string? Permissions(IConfigEntries entries, ServiceIntentionsEntry entry) =>
        entry.Sources.Any(static source => source.Permissions.Count > 0) ? NeedHttp(entries, entry, "L7 intentions permissions") : null;

    private static string? JwtProtocol(IConfigEntries entries, ServiceIntentionsEntry entry) =>
        entry.Jwt is { Providers.Count: > 0 } ? NeedHttp(entries, entry, "a JWT requirement") : null;

    private static string? NeedHttp(IConfigEntries entries, ServiceIntentionsEntry entry, string feature)
    {
        string protocol = entries.ProtocolOf(entry.Name);
        return When(
            !ServiceProtocols.IsHttp(protocol),
            $"service {Quote(entry.Name)} has protocol {Quote(protocol)}, which is incompatible with {feature}");
    }

    private static string? Ingress(IConfigEntries entries, IngressGatewayEntry gateway, Func<string, bool> isAffected) =>
        Each(gateway.Listeners, listener => Each(listener.Services, service =>
            service.Name != MeshNames.Wildcard && isAffected(service.Name) && entries.ProtocolOf(service.Name) != listener.Protocol
                ? $"service {Quote(service.Name)} has protocol {Quote(entries.ProtocolOf(service.Name))}, "
                    + $"which does not match defined listener protocol {Quote(listener.Protocol)}"
                : null));

    private sealed class Changed(IConfigEntries before, string changedKind, string changedName, ConfigEntry? replacement) : IConfigEntries
    {
        public ConfigEntry? Find(string kind, string name) =>
            kind == changedKind && name == changedName ? replacement : before.Find(kind, name);

        public IEnumerable<ConfigEntry> OfKind(string kind) => kind == changedKind
            ? before.OfKind(kind).Where(entry => entry.Name != changedName).Append(replacement).OfType<ConfigEntry>()
            : before.OfKind(kind);
    }
}
