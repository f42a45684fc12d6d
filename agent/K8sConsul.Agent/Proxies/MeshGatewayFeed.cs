using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;

namespace K8sConsul.Agent.Proxies;

/// <summary>Makes the part of a feed that only a mesh gateway has.</summary>
internal sealed class MeshGatewayFeed(IClusterApi cluster, TimeProvider time)
{
    /// <summary>The list of datacenters comes from gossip, and has no index to block on.</summary>
    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(5);

    private readonly RecentDatacenters _datacenters = new(time);

    /// <exception cref="ApiRefusedException">No server lists the datacenters.</exception>
    public async Task<FeedMeshGateway> ReadAsync(ApiRequest request, ProxyInputs inputs, CancellationToken cancellationToken) => new()
    {
        Services = [.. inputs.Targets.Select(ServiceOf)],
        Datacenters = await OtherDatacentersAsync(request, cancellationToken).ConfigureAwait(false),
    };

    /// <summary>Completes when a datacenter has joined or left.</summary>
    public async Task WaitForChangeAsync(ApiRequest request, FeedMeshGateway known, CancellationToken cancellationToken)
    {
        string[] datacenters;
        do
        {
            await Task.Delay(_pollInterval, time, cancellationToken).ConfigureAwait(false);
            datacenters = await OtherDatacentersAsync(request, cancellationToken).ConfigureAwait(false);
        }
        while (datacenters.SequenceEqual(known.Datacenters, StringComparer.Ordinal));
    }

    private static FeedGatewayService ServiceOf(ProxyInput target)
    {
        ServiceResolverEntry resolver = target.Entries.OfType<ServiceResolverEntry>().FirstOrDefault() ?? new();
        return new FeedGatewayService { Name = target.Service, Subsets = resolver.Subsets, LoadBalancer = resolver.LoadBalancer };
    }

    /// <summary>By name, because the servers order them by a round-trip time that keeps changing.</summary>
    private async Task<string[]> OtherDatacentersAsync(ApiRequest caller, CancellationToken cancellationToken)
    {
        var request = new ApiRequest { Method = "GET", Path = "/v1/catalog/datacenters", Token = caller.Token, Source = caller.Source };
        using ApiResponse response = await cluster.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
        if (response.Status != 200)
        {
            throw ApiRefusedException.From(response);
        }

        IEnumerable<string> names = GoJsonParser.Parse(response.Body.Span).Items.Select(static name => name.Text);
        return _datacenters.Merge(names.Where(name => name != caller.Source.Datacenter));
    }
}
