using System.Net;
using K8sConsul.Acl;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State;

namespace K8sConsul.Agent.Dns;

/// <summary>A server's catalog for DNS: straight from its state, as the agent's token sees it.</summary>
/// <param name="elsewhere">The catalog of the other datacenters and of peers. It executes all prepared queries, because each may lead there.</param>
internal sealed class StoreDnsCatalog(
    StateStore store, DnsAuthorizer rights, Func<ReadFreshness> freshness, string localDatacenter, IDnsCatalog elsewhere) : IDnsCatalog
{
    public ValueTask<DnsLookup<DnsNode>> FindNodeAsync(
        string datacenter, string name, DnsConsistency consistency, CancellationToken cancellation) =>
        IsLocal(datacenter)
            ? ReadAsync(view => view.Whole.Node(name) is { } node && view.SeesNode(node.Node) ? DnsRecords.Node(node) : null, cancellation)
            : elsewhere.FindNodeAsync(datacenter, name, consistency, cancellation);

    public ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> FindInstancesAsync(
        DnsServiceQuery query, DnsConsistency consistency, CancellationToken cancellation)
    {
        if (!IsLocal(query.Datacenter) || query.Peer.Length > 0)
        {
            return elsewhere.FindInstancesAsync(query, consistency, cancellation);
        }

        return query.Kind switch
        {
            DnsServiceKind.Service => ReadInstancesAsync(view => view.ServiceHealth(query.Service, watches: null).Instances),
            DnsServiceKind.Connect => ReadInstancesAsync(view => view.ConnectHealth(query.Service, watches: null).Instances),
            DnsServiceKind.Ingress => ReadInstancesAsync(view => view.IngressHealth(query.Service, watches: null).Instances),
            _ => throw new System.Diagnostics.UnreachableException(),
        };

        ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> ReadInstancesAsync(Func<StateView, IReadOnlyList<HealthRecord>> read) =>
            ReadAsync<IReadOnlyList<DnsInstance>>(view => DnsRecords.Instances(read(view), query.Tag), cancellation);
    }

    public ValueTask<DnsLookup<DnsReverseMatch>> FindByAddressAsync(
        IPAddress address, DnsConsistency consistency, CancellationToken cancellation) =>
        ReadAsync(
            view => view.OwnerOfAddress(address) is { } owner ? new DnsReverseMatch(owner.Name, owner.IsService, localDatacenter) : null,
            cancellation);

    public ValueTask<DnsLookup<IPAddress>> FindVirtualIpAsync(
        string datacenter, string service, DnsConsistency consistency, CancellationToken cancellation) =>
        IsLocal(datacenter)
            ? ReadAsync(view => view.VirtualIp(service, watches: null).Address?.Address, cancellation)
            : elsewhere.FindVirtualIpAsync(datacenter, service, consistency, cancellation);

    public ValueTask<DnsLookup<DnsQueryResult>> ExecuteQueryAsync(
        DnsPreparedQuery query, DnsConsistency consistency, CancellationToken cancellation) =>
        elsewhere.ExecuteQueryAsync(query, consistency, cancellation);

    private async ValueTask<DnsLookup<T>> ReadAsync<T>(Func<StateView, T?> read, CancellationToken cancellation)
        where T : class
    {
        TimeSpan age = freshness().LastContact;
        StateSnapshot state = store.Current;
        if (state.IsUnloaded)
        {
            return DnsLookup<T>.Without(DnsLookupStatus.Failed);
        }

        Authorizer authorizer = await rights.GetAsync(cancellation).ConfigureAwait(false);
        return read(new StateView(state, authorizer)) is { } found
            ? DnsLookup<T>.Found(found, new StoreVersion(this, state.Restores, state.CatalogIndex, authorizer), age)
            : DnsLookup<T>.Without(DnsLookupStatus.NotFound, age);
    }

    /// <summary>Key/value writes leave cached answers alone. A restored state may have the index of the one that it replaced.</summary>
    private bool IsCurrent(StoreVersion version, out TimeSpan age)
    {
        ReadFreshness now = freshness();
        age = now.LastContact;
        StateSnapshot state = store.Current;
        return now.MayBeWatched
            && !state.Migration.UsesSource
            && state.Restores == version.Restores
            && state.CatalogIndex == version.CatalogIndex
            && rights.IsCurrent(version.Authorizer);
    }

    private bool IsLocal(string asked) => asked.Length == 0 || string.Equals(asked, localDatacenter, StringComparison.OrdinalIgnoreCase);

    private sealed record StoreVersion(StoreDnsCatalog Catalog, int Restores, ulong CatalogIndex, Authorizer Authorizer) : IDnsDataVersion
    {
        public bool IsCurrent(out TimeSpan age) => Catalog.IsCurrent(this, out age);
    }
}
