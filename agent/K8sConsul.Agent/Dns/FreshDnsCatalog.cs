using System.Net;
using K8sConsul.Clustering.Serving;

namespace K8sConsul.Agent.Dns;

/// <summary>
/// Applies the API's rules for reads to the DNS of a server: a lookup waits until the local state is ready or, without
/// <c>allow_stale</c>, as new as the leader's, and fails otherwise. A server that is behind its leader asks the leader.
/// </summary>
/// <param name="store">The local state.</param>
/// <param name="cluster">Asks through the API, which forwards to the leader.</param>
/// <param name="enter">Waits until the serving rule says to serve, forward or refuse.</param>
internal sealed class FreshDnsCatalog(IDnsCatalog store, IDnsCatalog cluster, Func<Demand, CancellationToken, ValueTask<Verdict>> enter)
    : IDnsCatalog
{
    private delegate ValueTask<DnsLookup<T>> Lookup<T>(IDnsCatalog catalog, DnsConsistency consistency)
        where T : class;

    /// <summary>Whether HashiCorp's servers have the data. The API relays to them.</summary>
    public Func<bool> UsesSource { get; init; } = static () => false;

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
        var demand = new Demand(consistency.AllowStale ? Need.StaleWatch : Need.DefaultRead) { MayForward = true };
        return await enter(demand, cancellationToken).ConfigureAwait(false) switch
        {
            Verdict.Serve => await find(UsesSource() ? cluster : store, consistency).ConfigureAwait(false),
            Verdict.Forward => await find(cluster, consistency with { AllowStale = false, UseCache = false }).ConfigureAwait(false),
            _ => DnsLookup<T>.Without(DnsLookupStatus.Failed),
        };
    }
}
