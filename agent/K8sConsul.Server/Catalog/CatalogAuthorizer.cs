using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Catalog;

/// <summary>The records that a write can replace or remove. Lookups ignore case, as the catalog's keys do; ACL rules do not.</summary>
public interface ICatalogRecords
{
    NodeRecord? Node(string name);

    NodeRecord? NodeById(string id);

    /// <summary>An agent can have several records whose IDs differ only in case. The catalog has at most one.</summary>
    IEnumerable<ServiceRecord> Services(string node, string id);

    /// <inheritdoc cref="Services"/>
    IEnumerable<CheckRecord> Checks(string node, string id);
}

/// <summary>
/// Authorizes one catalog, transaction or agent write. The token needs write access to the new record and to every record that the write
/// replaces or removes. The owner of an existing record is always looked up, never taken from the request.
/// </summary>
/// <remarks>Every method throws <see cref="ApiRefusedException"/> when the write is not allowed.</remarks>
public sealed class CatalogAuthorizer(Authorizer authorizer, ICatalogRecords records)
{
    // Services that earlier parts of this write register. They are authorized already, and checks may refer to them.
    private readonly HashSet<(string Node, string Id)> _registered = [];

    /// <summary>Whether the write changes or removes a node, which concerns all records on it.</summary>
    public bool WritesNode { get; private set; }

    public void Register(RegisterCommand command)
    {
        // Agents send their node with every service. That needs no permission while the node stays as it is.
        if (records.Node(command.Node.Node) is not { } present || (!command.SkipNodeUpdate && !present.IsSame(command.Node)))
        {
            SetNode(command.Node);
        }

        if (command.Service is { } service)
        {
            SetService(service);
        }

        foreach (CheckRecord check in command.Checks)
        {
            SetCheck(check);
        }
    }

    /// <summary>As in Consul, <c>node:write</c> may remove anything from its node: anti-entropy does so with the agent's token.</summary>
    public void Deregister(DeregisterCommand command)
    {
        (string node, string serviceId, string checkId) = command;
        if (serviceId.Length == 0 && checkId.Length == 0)
        {
            RemoveNode(node);
            return;
        }

        bool exists = serviceId.Length > 0 ? records.Services(node, serviceId).Any() : records.Checks(node, checkId).Any();
        if (!exists || authorizer.May(AclAccess.Write, AclResource.Node, StoredName(node)))
        {
            Demand(AclResource.Node, StoredName(node));
        }
        else if (serviceId.Length > 0)
        {
            ChangeService(node, serviceId);
        }
        else
        {
            ChangeCheck(node, checkId);
        }
    }

    /// <summary>Authorizes a write operation of a transaction, assuming that its check-and-set index matches.</summary>
    public void Operation(TxnCatalogOperation operation)
    {
        bool removes = operation.Verb is CatalogVerb.Delete or CatalogVerb.DeleteCas;
        switch (operation)
        {
            case TxnNodeOperation { Node: var node } when removes:
                RemoveNode(node.Node);
                break;
            case TxnServiceOperation { Service: var service } when removes && records.Services(service.Node, service.Id).Any():
                ChangeService(service.Node, service.Id);
                break;
            case TxnServiceOperation { Service: var service } when removes:
                Demand(AclResource.Service, service.Service);
                break;
            case TxnCheckOperation { Check: var check } when removes && records.Checks(check.Node, check.CheckId).Any():
                ChangeCheck(check.Node, check.CheckId);
                break;
            case TxnCheckOperation { Check: var check } when removes:
                DemandOwner(check);
                break;
            case TxnNodeOperation { Node: var node }:
                SetNode(node);
                break;
            case TxnServiceOperation { Service: var service }:
                SetService(service);
                break;
            case TxnCheckOperation { Check: var check }:
                SetCheck(check);
                break;
            default:
                throw new System.Diagnostics.UnreachableException();
        }
    }

    public void SetService(ServiceRecord service)
    {
        Demand(AclResource.Service, service.Service);
        if (service is { Kind: "connect-proxy", Proxy: { } proxy })
        {
            // A proxy receives the traffic of its destination (CVE-2021-38698).
            Demand(AclResource.Service, proxy.DestinationServiceName);
        }

        if (AddressClaimOf(service) is { } setting
            && !authorizer.MayBelow(AclAccess.Write, AclResource.Service, string.Empty)
            && !IsStored(service))
        {
            throw AclDenial.Deny($"{setting} needs 'service:write' on all services");
        }

        // Callers find mesh gateways by their kind, whatever their name, and the first one lets peers call exported services.
        if (service.Kind == ServiceKinds.MeshGateway && !MayRunMeshGateway() && !IsStored(service))
        {
            throw AclDenial.Deny($"a mesh gateway needs 'service:write' on \"{ServiceKinds.MeshGateway}\", or 'mesh:write'");
        }

        ChangeService(service.Node, service.Id);
        _registered.Add(Key(service.Node, service.Id));
    }

    public void SetCheck(CheckRecord check)
    {
        if (check.ServiceId.Length == 0 && check.ServiceName.Length > 0)
        {
            // It is a node check, but it is listed among the checks of that service.
            Demand(AclResource.Service, check.ServiceName);
        }

        if (check.CheckId.Equals(CheckRecord.SerfHealthId, StringComparison.OrdinalIgnoreCase))
        {
            // The leader removes a node that has this check and is not a gossip member.
            Demand(AclResource.Node, StoredName(check.Node));
        }

        if (!_registered.Contains(Key(check.Node, check.ServiceId)) || check.ServiceId.Length == 0)
        {
            if (check.ServiceId.Length > 0 && !records.Services(check.Node, check.ServiceId).Any())
            {
                throw ApiRefusedException.Failed(
                    $"Unknown service '{check.ServiceId}' for check '{check.CheckId}'", RefusalCode.UnknownService);
            }

            DemandOwner(check);
        }

        ChangeCheck(check.Node, check.CheckId);
    }

    /// <summary>Authorizes changing or removing the service with this ID, if there is one.</summary>
    public void ChangeService(string node, string id)
    {
        foreach (ServiceRecord present in records.Services(node, id))
        {
            Demand(AclResource.Service, present.Service);
        }
    }

    /// <summary>Authorizes changing or removing the check with this ID, if there is one.</summary>
    public void ChangeCheck(string node, string id)
    {
        foreach (CheckRecord present in records.Checks(node, id))
        {
            DemandOwner(present);
        }
    }

    /// <summary>The setting by which transparent proxies send the traffic for an address to this instance, whoever owns it.</summary>
    private static string? AddressClaimOf(ServiceRecord service) => service switch
    {
        { Kind: "terminating-gateway", Proxy.TransparentProxy.DialedDirectly: true } => "TransparentProxy.DialedDirectly",
        { MeshName: null } => null,
        { ClusterAddress.Length: > 0 } => "the tagged address \"virtual\"",
        { Proxy.TransparentProxy.DialedDirectly: true } => "TransparentProxy.DialedDirectly",
        _ => MappingsOf(service).Any() ? $"a tagged address that begins with \"{PortMapping.TagPrefix}\"" : null,
    };

    private static IEnumerable<TaggedAddress> MappingsOf(ServiceRecord service) =>
        service.TaggedAddresses.Where(static tagged => PortMapping.IsTag(tagged.Name));

    /// <summary>The kind is also a gateway's default name. Consul's documented policies and the registrator's grant that name.</summary>
    private bool MayRunMeshGateway() =>
        authorizer.May(AclAccess.Write, AclResource.Service, ServiceKinds.MeshGateway) || authorizer.May(AclAccess.Write, AclResource.Mesh);

    /// <summary>A stored record claims nothing new. Agents send it again with each of its checks, under the token of that check.</summary>
    private bool IsStored(ServiceRecord service) => records.Services(service.Node, service.Id).Any(present =>
        present.ClusterAddress == service.ClusterAddress
        && MappingsOf(present).SequenceEqual(MappingsOf(service))
        && present.IsSame(service with { TaggedAddresses = present.TaggedAddresses }));

    private void SetNode(NodeRecord node)
    {
        Demand(AclResource.Node, node.Node);
        RemoveNode(node.Node);
        if (records.NodeById(node.Id) is { } renamed)
        {
            RemoveNode(renamed.Node);
        }
    }

    private void RemoveNode(string name)
    {
        Demand(AclResource.Node, StoredName(name));
        WritesNode = true;
    }

    private void DemandOwner(CheckRecord check)
    {
        if (check.ServiceId.Length == 0)
        {
            Demand(AclResource.Node, StoredName(check.Node));
            return;
        }

        // The check's own copy of the name is out of date after its service was renamed.
        foreach (string name in records.Services(check.Node, check.ServiceId).Select(s => s.Service).DefaultIfEmpty(check.ServiceName))
        {
            Demand(AclResource.Service, name);
        }
    }

    private void Demand(AclResource resource, string name)
    {
        authorizer.Demand(AclAccess.Write, resource, name);
        if (name.Contains('\0', StringComparison.Ordinal) && !authorizer.MayAll(AclAccess.Write, resource))
        {
            // NUL separates the parts of a key, so "db\0x" would be listed as "db".
            throw ApiRefusedException.BadRequest($"Invalid name {GoText.Quote(name)}: it contains a NUL character");
        }
    }

    private string StoredName(string node) => records.Node(node)?.Node ?? node;

    private static (string Node, string Id) Key(string node, string id) => (node.ToLowerInvariant(), id.ToLowerInvariant());
}
