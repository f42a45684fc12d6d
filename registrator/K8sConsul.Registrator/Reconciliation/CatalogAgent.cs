using System.Diagnostics;
using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>A node's records in the catalog, in place of its absent agent.</summary>
/// <remarks>Writes are transactions: unlike a registration, they fail if the node was removed, and do not create it again.</remarks>
/// <param name="local">The agent that forwards the requests.</param>
internal sealed class CatalogAgent(HttpAgent local, string node) : IAgent
{
    // As of the last read, on which every write is based.
    private Dictionary<string, NodeService> _services = new(StringComparer.Ordinal);
    private Dictionary<string, HealthCheck> _checks = new(StringComparer.Ordinal);

    public async Task<AgentState> ReadAsync(CancellationToken stop)
    {
        _services = (await local.SendAsync(CatalogApi.Node(node), stop).ConfigureAwait(false))?.Services ?? new(StringComparer.Ordinal);
        List<HealthCheck> checks = await local.SendAsync(HealthApi.Node(node), stop).ConfigureAwait(false);
        _checks = checks.ToDictionary(check => check.CheckID, StringComparer.Ordinal);
        return new AgentState(_services.ToDictionary(pair => pair.Key, pair => AsOfAgent(pair.Value), StringComparer.Ordinal), _checks);
    }

    public async Task WriteAsync(AgentWrite write, CancellationToken stop)
    {
        if (write is Register { Registration: ({ Kind.Length: > 0 } or { Connect.Native: true }) and var member })
        {
            await RegisterInMeshAsync(member, stop).ConfigureAwait(false);
            return;
        }

        List<TxnOperation> operations = write switch
        {
            Deregister => [Operation("delete", new NodeService { ID = write.ServiceId, Service = _services[write.ServiceId].Service })],
            Register { Registration: var service } =>
                [Operation("set", AsOfCatalog(service)), .. NewChecks(service).Select(check => Operation("set", check))],
            DropCheck drop => [Operation("delete", _checks[drop.CheckId])],
            Report report => [Operation("set", Updated(report.Check))],
            _ => throw new UnreachableException($"{write.GetType().Name} is no write"),
        };
        if (await local.SendAsync(TxnApi.Apply(operations), stop).ConfigureAwait(false) is { Errors: [{ } error, ..] })
        {
            throw new ConsulException(error.What);
        }
    }

    /// <summary>A transaction would drop the fields of the mesh. A registration keeps them, so the node is checked first.</summary>
    private async Task RegisterInMeshAsync(ServiceRegistration service, CancellationToken stop)
    {
        if (await local.SendAsync(CatalogApi.Node(node), stop).ConfigureAwait(false) is null)
        {
            throw new ConsulException($"the node {node} is not in the catalog");
        }

        NodeService member = AsOfCatalog(service);
        member.Locality = service.Locality;
        var registration = new CatalogRegistration
        {
            Node = node,
            SkipNodeUpdate = true,
            Service = member,
            Checks = [.. NewChecks(service)],
        };
        await local.SendAsync(CatalogApi.Register(registration), stop).ConfigureAwait(false);
    }

    /// <summary>Nobody runs them until the agent is back, so they keep their initial status.</summary>
    private IEnumerable<HealthCheck> NewChecks(ServiceRegistration service) => (service.Checks ?? [])
        .Where(check => !_checks.ContainsKey(check.CheckID!))
        .Select(check => new HealthCheck
        {
            Node = node,
            CheckID = check.CheckID!,
            Name = check.Name ?? $"Service '{service.Name}' check",
            Status = check.Status ?? HealthCheck.Critical,
            ServiceID = service.ID!,
            ServiceName = service.Name!,
        });

    private HealthCheck Updated(ReportedCheck report)
    {
        HealthCheck check = _checks[report.CheckId];
        (check.Status, check.Output) = (report.Status, report.Output);
        return check;
    }

    private TxnOperation Operation(string verb, NodeService service) =>
        new() { Service = new TxnServiceOperation { Verb = verb, Node = node, Service = service } };

    private static TxnOperation Operation(string verb, HealthCheck check) =>
        new() { Check = new TxnCheckOperation { Verb = verb, Check = check } };

    private static AgentService AsOfAgent(NodeService service) => new()
    {
        ID = service.ID,
        Service = service.Service,
        Tags = service.Tags,
        Meta = service.Meta,
        Address = service.Address,
        Port = service.Port,
        TaggedAddresses = service.TaggedAddresses,
        Weights = service.Weights ?? new ServiceWeights(),
        EnableTagOverride = service.EnableTagOverride,
    };

    private static NodeService AsOfCatalog(ServiceRegistration service) => new()
    {
        Kind = service.Kind,

        // The two types have the same JSON form.
        Proxy = JsonSerializer.SerializeToElement(service.Proxy ?? new ServiceProxy(), ConsulJsonContext.Default.ServiceProxy)
            .Deserialize(ConsulJsonContext.Default.CatalogProxy)!,
        Connect = new ServiceConnect { Native = service.Connect?.Native == true },
        ID = service.ID!,
        Service = service.Name!,
        Tags = service.Tags,
        Meta = service.Meta,
        Address = service.Address ?? string.Empty,
        Port = service.Port,
        TaggedAddresses = service.TaggedAddresses,
        Weights = service.Weights ?? new ServiceWeights(),
        EnableTagOverride = service.EnableTagOverride,
    };
}
