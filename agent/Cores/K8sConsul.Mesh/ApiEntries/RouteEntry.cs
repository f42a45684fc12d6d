using System.Runtime.CompilerServices;

namespace K8sConsul.Mesh.ApiEntries;

/// <summary>An <c>http-route</c> or <c>tcp-route</c> entry, which may be invalid.</summary>
public sealed class RouteEntry
{
    // Each feed and each status reads all routes, and validating one compiles its regular expressions. Entries are immutable.
    private static readonly ConditionalWeakTable<OpaqueEntry, RouteEntry> Known = [];

    private readonly Lazy<string?> _error;

    private RouteEntry(OpaqueEntry entry)
    {
        Entry = entry;
        _error = new(() => entry.Validate());
        if (entry.Kind == ConfigEntryKinds.TcpRoute)
        {
            TcpRouteSpec tcp = entry.ReadLeniently<TcpRouteSpec>();
            Protocol = GatewayListener.Tcp;
            Parents = tcp.Parents;
            Rules = [RouteTranslation.RuleOf(entry.Name, tcp)];
        }
        else
        {
            HttpRouteSpec http = entry.ReadLeniently<HttpRouteSpec>();
            Protocol = GatewayListener.Http;
            Parents = http.Parents;
            Hostnames = [.. http.Hostnames.Select(static name => name.ToLowerInvariant())];
            Rules = [.. RouteTranslation.RulesOf(entry.Name, http)];
        }
    }

    public OpaqueEntry Entry { get; }

    /// <summary>Of the listeners that it can attach to.</summary>
    public string Protocol { get; }

    public IReadOnlyList<EntryReference> Parents { get; }

    public IReadOnlyList<string> Hostnames { get; } = [];

    public IReadOnlyList<GatewayRule> Rules { get; }

    /// <summary>Why a write would refuse it; null if it is valid.</summary>
    public string? Error => _error.Value;

    /// <summary>Those of its targets, its mirrors and its external authorization, each once.</summary>
    public IEnumerable<string> Services => field ??= Rules
        .SelectMany(static rule => rule.Backends().Append(rule.ExternalAuth?.Service ?? string.Empty))
        .Where(static name => name.Length > 0)
        .Distinct(StringComparer.Ordinal)
        .ToArray();

    /// <summary>For one host name on one listener. A TCP route has no size, because a listener takes only one.</summary>
    internal GatewaySize Size =>
        field ??= Protocol == GatewayListener.Tcp ? GatewaySize.Zero : GatewaySizeRules.SizeOf(Entry.ReadLeniently<HttpRouteSpec>());

    /// <summary>The routes that name a gateway as a parent, the oldest first.</summary>
    public static RouteEntry[] Of(string gateway, IConfigEntries entries) =>
    [
        .. entries.OfKind(ConfigEntryKinds.HttpRoute).Concat(entries.OfKind(ConfigEntryKinds.TcpRoute))
            .OfType<OpaqueEntry>()
            .Select(Read)
            .Where(route => route.Parents.Any(parent => parent.Name == gateway))
            .OrderBy(static route => route.Entry.CreateIndex)
            .ThenBy(static route => route.Entry.Name, StringComparer.Ordinal),
    ];

    internal static RouteEntry Read(OpaqueEntry entry) => Known.GetValue(entry, static unknown => new RouteEntry(unknown));

    /// <summary>The host names under which a listener serves this route. Empty if the route does not attach to it.</summary>
    public string[] HostnamesOn(string gateway, ApiListener listener) =>
        Parents.Any(parent => parent.Name == gateway && Selects(parent, listener))
            ? GatewayHostnames.Intersect(listener.HostnameOrEmpty(), Hostnames)
            : [];

    internal bool Selects(EntryReference parent, ApiListener listener) =>
        listener.ProtocolOrDefault() == Protocol && (parent.SectionName.Length == 0 || parent.SectionName == listener.Name);
}
