namespace K8sConsul.Mesh.ApiEntries;

/// <summary>An <c>http-route</c> or <c>tcp-route</c> entry. Reading one does not validate it.</summary>
/// <param name="Protocol">Of the listeners that it can attach to.</param>
public sealed record RouteEntry(
    OpaqueEntry Entry, string Protocol, IReadOnlyList<EntryReference> Parents, IReadOnlyList<string> Hostnames, GatewayRule[] Rules)
{
    public IEnumerable<string> Services =>
        Rules.SelectMany(static rule => rule.Targets).Select(static target => target.Backend).Where(static name => name.Length > 0);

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

    internal static RouteEntry Read(OpaqueEntry entry)
    {
        if (entry.Kind == ConfigEntryKinds.TcpRoute)
        {
            TcpRouteSpec tcp = entry.ReadLeniently<TcpRouteSpec>();
            return new RouteEntry(entry, GatewayListener.Tcp, tcp.Parents, [], [RouteTranslation.RuleOf(entry.Name, tcp)]);
        }

        HttpRouteSpec http = entry.ReadLeniently<HttpRouteSpec>();
        string[] hostnames = [.. http.Hostnames.Select(static name => name.ToLowerInvariant())];
        return new RouteEntry(entry, GatewayListener.Http, http.Parents, hostnames, [.. RouteTranslation.RulesOf(entry.Name, http)]);
    }

    /// <summary>The host names under which a listener serves this route. Empty if the route does not attach to it.</summary>
    public string[] HostnamesOn(string gateway, ApiListener listener) =>
        Parents.Any(parent => parent.Name == gateway && Selects(parent, listener))
            ? GatewayHostnames.Intersect(listener.HostnameOrEmpty(), Hostnames)
            : [];

    internal bool Selects(EntryReference parent, ApiListener listener) =>
        listener.ProtocolOrDefault() == Protocol && (parent.SectionName.Length == 0 || parent.SectionName == listener.Name);
}
