using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Agent;

namespace K8sConsul.Extensions.Discovery;

/// <summary>Follows the instances of a service, and tells a service without instances from one that the token may not read.</summary>
/// <remarks>
/// The list is empty in both cases. Consul before 1.11 does not mark a filtered list, and no agent does for a request without a token.
/// So when the last instances leave the list, the permissions for them are tried with reads that an agent refuses with 403.
/// A list with instances is always used: a token may be meant to see only some nodes.
/// </remarks>
internal sealed class InstanceQuery(AgentConnection agent, ServiceTarget service, ConsulDiscoveryOptions options)
{
    /// <summary>Each client of a large service would otherwise send a request for each of its nodes, all at the same moment.</summary>
    public const int ProbedNodesMax = 4;

    private const int ProbedSpellingsMax = 4;

    private readonly BlockingQuery<List<ServiceEntry>> _list = new(
        agent,
        next => HealthApi.Service(service.Name, options: next),
        new QueryOptions { AllowStale = true, Datacenter = service.Datacenter, Filter = options.Filter });

    private List<ServiceEntry> _instances = [];

    /// <inheritdoc cref="BlockingQuery{T}.NextAsync"/>
    public async Task<List<ServiceEntry>> NextAsync(CancellationToken cancellationToken)
    {
        List<ServiceEntry> instances = await _list.NextAsync(cancellationToken).ConfigureAwait(false);
        if (instances.Count == 0 && _instances.Count > 0)
        {
            // A permission that is granted again does not wake a blocking query.
            _list.Reset();
            await RequirePermissionsAsync(cancellationToken).ConfigureAwait(false);

            // A permission may have come back since the list was read.
            instances = await _list.NextAsync(cancellationToken).ConfigureAwait(false);
        }
        else if (instances.Count == 0 && _list.IsFilteredByAcls)
        {
            _list.Reset();
            throw new ConsulException($"the token lacks service:read for {service}, or node:read for the nodes of its instances");
        }

        _instances = instances;
        return instances;
    }

    private async Task RequirePermissionsAsync(CancellationToken cancellationToken)
    {
        var read = new QueryOptions { AllowStale = true, Datacenter = service.Datacenter };

        // ACL rules apply to the registered spelling, which a URL has lost.
        IEnumerable<string> names = _instances.Select(static instance => instance.Service.Service).Distinct(StringComparer.Ordinal);
        foreach (string name in names.Take(ProbedSpellingsMax))
        {
            await RequireAsync(ConfigEntryApi.Get("service-defaults", name, read), $"service:read for {name}", cancellationToken)
                .ConfigureAwait(false);
        }

        IEnumerable<string> nodes = _instances.Select(static instance => instance.Node.Node).Distinct(StringComparer.Ordinal);
        foreach (string node in nodes.Take(ProbedNodesMax))
        {
            await RequireAsync(CoordinateApi.Node(node, read), $"node:read for {node}", cancellationToken).ConfigureAwait(false);
        }
    }

    /// <exception cref="ConsulException">The token lacks the permission, or the agent has not responded.</exception>
    private async Task RequireAsync<T>(ConsulRequest<T> probe, string permission, CancellationToken cancellationToken)
    {
        try
        {
            await agent.SendAsync(probe, cancellationToken).ConfigureAwait(false);
        }
        catch (ConsulException refusal) when (refusal.StatusCode == 403)
        {
            throw new ConsulException($"the token lacks {permission}", refusal);
        }
        catch (ConsulException refusal) when (refusal.StatusCode != 0)
        {
            // Other refusals, such as for disabled coordinates, say nothing about the token and must not keep old instances in use.
        }
    }
}
