using System.Net;
using K8sConsul.Agent.Views;
using K8sConsul.Server.Subscriptions;

namespace K8sConsul.Agent.Dns;

/// <summary>A client agent's catalog for DNS: stale lookups of services and nodes in its own datacenter use views.</summary>
/// <param name="servers">Gets all other lookups, and those without a usable view.</param>
internal sealed class ViewDnsCatalog(ViewStore views, Func<string> token, string localDatacenter, IDnsCatalog servers) : IDnsCatalog
{
    public async ValueTask<DnsLookup<DnsNode>> FindNodeAsync(
        string datacenter, string name, DnsConsistency consistency, CancellationToken cancellation)
    {
        if (!MayUseView(datacenter, consistency)
            || await ReadAsync(Topics.Node, name, cancellation).ConfigureAwait(false) is not { Value: { } nodes } found)
        {
            return await servers.FindNodeAsync(datacenter, name, consistency, cancellation).ConfigureAwait(false);
        }

        return nodes is [var node]
            ? DnsLookup<DnsNode>.Found(DnsRecords.Node(node), found.Version, found.LastContact)
            : DnsLookup<DnsNode>.Without(DnsLookupStatus.NotFound, found.LastContact);
    }

    public async ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> FindInstancesAsync(
        DnsServiceQuery query, DnsConsistency consistency, CancellationToken cancellation)
    {
        bool isConnect = query.Kind == DnsServiceKind.Connect;
        if (query is { Kind: DnsServiceKind.Ingress } or { Peer.Length: > 0 }
            || !MayUseView(query.Datacenter, consistency)
            || await ReadAsync(isConnect ? Topics.ConnectHealth : Topics.ServiceHealth, query.Service, cancellation).ConfigureAwait(false)
                is not { Value: { } instances } found)
        {
            return await servers.FindInstancesAsync(query, consistency, cancellation).ConfigureAwait(false);
        }

        return DnsLookup<IReadOnlyList<DnsInstance>>.Found(DnsRecords.Instances(instances, query.Tag), found.Version, found.LastContact);
    }

    public ValueTask<DnsLookup<DnsReverseMatch>> FindByAddressAsync(
        IPAddress address, DnsConsistency consistency, CancellationToken cancellation) =>
        servers.FindByAddressAsync(address, consistency, cancellation);

    public async ValueTask<DnsLookup<IPAddress>> FindVirtualIpAsync(
        string datacenter, string service, DnsConsistency consistency, CancellationToken cancellation)
    {
        if (!MayUseView(datacenter, consistency)
            || await ReadAsync(Topics.VirtualIp, service, cancellation).ConfigureAwait(false) is not { Value: { } records } found)
        {
            return await servers.FindVirtualIpAsync(datacenter, service, consistency, cancellation).ConfigureAwait(false);
        }

        return records is [var record]
            ? DnsLookup<IPAddress>.Found(record.Address, found.Version, found.LastContact)
            : DnsLookup<IPAddress>.Without(DnsLookupStatus.NotFound, found.LastContact);
    }

    public ValueTask<DnsLookup<DnsQueryResult>> ExecuteQueryAsync(
        DnsPreparedQuery query, DnsConsistency consistency, CancellationToken cancellation) =>
        servers.ExecuteQueryAsync(query, consistency, cancellation);

    private bool MayUseView(string datacenter, DnsConsistency consistency) =>
        consistency.AllowStale && string.Equals(datacenter, localDatacenter, StringComparison.OrdinalIgnoreCase);

    private async ValueTask<DnsLookup<IReadOnlyList<T>>?> ReadAsync<T>(Topic<T> topic, string subject, CancellationToken cancellation)
    {
        if (views.Open(topic, subject, token()) is not { } view)
        {
            return null;
        }

        await views.WaitForSnapshotAsync(view, cancellation).ConfigureAwait(false);
        return views.Read(view, out ViewFreshness freshness) is { } snapshot
            ? DnsLookup<IReadOnlyList<T>>.Found(snapshot.Records, new ViewVersion<T>(views, view, snapshot.Version, token), freshness.Age)
            : null;
    }

    private sealed class ViewVersion<T>(ViewStore views, View<T> view, long version, Func<string> token) : IDnsDataVersion
    {
        public bool IsCurrent(out TimeSpan age)
        {
            bool isCurrent = views.Read(view, out ViewFreshness freshness)?.Version == version && view.Key.Token == token();
            age = freshness.Age;
            return isCurrent;
        }
    }
}
