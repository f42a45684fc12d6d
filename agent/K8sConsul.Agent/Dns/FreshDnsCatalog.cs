using System.Net;

namespace K8sConsul.Agent.Dns;

/// <summary>
/// A server's catalog where old data will not do (<c>allow_stale</c> and <c>max_stale</c>): a look-up then waits until the own state holds what the leader has
/// acknowledged, and fails without a leader.
/// </summary>
/// <param name="store">The own state.</param>
/// <param name="becomeFresh">Returns whether the own state is as new as the leader's.</param>
internal sealed class FreshDnsCatalog(IDnsCatalog store, Func<CancellationToken, ValueTask<bool>> becomeFresh) : IDnsCatalog
{
    public ValueTask<DnsLookup<DnsNode>> FindNodeAsync(string datacenter, string name, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync(() => store.FindNodeAsync(datacenter, name, consistency, cancellation), consistency, cancellation);

    public ValueTask<DnsLookup<IReadOnlyList<DnsInstance>>> FindInstancesAsync(
        DnsServiceQuery query, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync(() => store.FindInstancesAsync(query, consistency, cancellation), consistency, cancellation);

    public ValueTask<DnsLookup<DnsReverseMatch>> FindByAddressAsync(IPAddress address, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync(() => store.FindByAddressAsync(address, consistency, cancellation), consistency, cancellation);

    public ValueTask<DnsLookup<IPAddress>> FindVirtualIpAsync(
        string datacenter, string service, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync(() => store.FindVirtualIpAsync(datacenter, service, consistency, cancellation), consistency, cancellation);

    public ValueTask<DnsLookup<DnsQueryResult>> ExecuteQueryAsync(DnsPreparedQuery query, DnsConsistency consistency, CancellationToken cancellation) =>
        FindAsync(() => store.ExecuteQueryAsync(query, consistency, cancellation), consistency, cancellation);

    private ValueTask<DnsLookup<T>> FindAsync<T>(Func<ValueTask<DnsLookup<T>>> find, DnsConsistency consistency, CancellationToken cancellation)
        where T : class =>
        consistency.AllowStale ? find() : FindFreshAsync(find, cancellation);

    private async ValueTask<DnsLookup<T>> FindFreshAsync<T>(Func<ValueTask<DnsLookup<T>>> find, CancellationToken cancellation)
        where T : class =>
        await becomeFresh(cancellation).ConfigureAwait(false)
            ? await find().ConfigureAwait(false)
            : DnsLookup<T>.Without(DnsLookupStatus.Failed);
}
