using System.Net;
using K8sConsul.Api;

namespace K8sConsul.Agent.Dns;

/// <summary>
/// Applies the API's rules for reads to the DNS of a server: a lookup waits until the local state is ready or, without
/// <c>allow_stale</c>, as new as the leader's, and fails otherwise. A server that is behind its leader asks the leader.
/// </summary>
/// <param name="store">The local state.</param>
/// <param name="cluster">Asks through the API, which forwards to the leader.</param>
/// <param name="isBehind">Whether this server hears its leader but cannot keep up with it, or is quarantined.</param>
/// <param name="enterRead">Waits until the local state is fresh enough for a consistency mode; false if it does not become so.</param>
internal sealed class FreshDnsCatalog(
    IDnsCatalog store, IDnsCatalog cluster, Func<bool> isBehind, Func<Consistency, CancellationToken, ValueTask<bool>> enterRead)
    : IDnsCatalog
{
    private delegate ValueTask<DnsLookup<T>> Lookup<T>(IDnsCatalog catalog, DnsConsistency consistency)
        where T : class;

    public ValueTask<DnsLookup<DnsNode>> FindNodeAsync(string datacenter, string name, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync((catalog, mode) => catalog.FindNodeAsync(datacenter, name, mode, cancellation), consistency, cancellation);

    public ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> FindInstancesAsync(
        DnsServiceQuery query, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync((catalog, mode) => catalog.FindInstancesAsync(query, mode, cancellation), consistency, cancellation);

    public ValueTask<DnsLookup<DnsReverseMatch>> FindByAddressAsync(IPAddress address, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync((catalog, mode) => catalog.FindByAddressAsync(address, mode, cancellation), consistency, cancellation);

    public ValueTask<DnsLookup<IPAddress>> FindVirtualIpAsync(
        string datacenter, string service, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync((catalog, mode) => catalog.FindVirtualIpAsync(datacenter, service, mode, cancellation), consistency, cancellation);

    public ValueTask<DnsLookup<DnsQueryResult>> ExecuteQueryAsync(DnsPreparedQuery query, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync((catalog, mode) => catalog.ExecuteQueryAsync(query, mode, cancellation), consistency, cancellation);

    private async ValueTask<DnsLookup<T>> FindAsync<T>(Lookup<T> find, DnsConsistency consistency, CancellationToken cancellationToken)
        where T : class
    {
        Consistency mode = consistency.AllowStale ? Consistency.Stale : Consistency.Default;
        if (!isBehind() && await enterRead(mode, cancellationToken).ConfigureAwait(false))
        {
            return await find(store, consistency).ConfigureAwait(false);
        }

        // The server may also have fallen behind during the wait.
        return isBehind()
            ? await find(cluster, consistency with { AllowStale = false, UseCache = false }).ConfigureAwait(false)
            : DnsLookup<T>.Without(DnsLookupStatus.Failed);
    }
}
