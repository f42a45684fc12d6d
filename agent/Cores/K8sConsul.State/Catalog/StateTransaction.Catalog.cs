using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

internal sealed partial class StateTransaction
{
    /// <summary>The row and the leaf that release 2.3 keeps when it touches an index once more, without the name.</summary>
    private const int RepeatedTouchBytesInRelease23 = 160;

    public NodeRecord? Node(string name) => Get(Schema.Nodes, new(name));

    public NodeRecord? NodeById(string id) => id.Length == 0 ? null : Get(Schema.NodesById, new(id));

    public ServiceRecord? Service(string node, string id) => Get(Schema.Services, new(node, id));

    public CheckRecord? Check(string node, string id) => Get(Schema.Checks, new(node, id));

    /// <summary>Registers a node and what it carries. Parts that are as they were move no index.</summary>
    public string? Register(NodeRecord node, bool skipNodeUpdate, ServiceRecord? service, IReadOnlyList<CheckRecord> checks)
    {
        NodeRecord? existing = Node(node.Node);
        if ((existing is null || (!skipNodeUpdate && !existing.IsSame(node))) && EnsureNode(node) is { } nodeRefused)
        {
            return $"failed inserting node: {nodeRefused}";
        }

        if (service is not null && EnsureService(service) is { } serviceRefused)
        {
            return $"failed inserting service: {serviceRefused}";
        }

        foreach (CheckRecord check in checks)
        {
            // Consul compares the spelling here, although both would name the same node.
            if (!string.Equals(check.Node, node.Node, StringComparison.Ordinal))
            {
                return $"check node {GoText.Quote(check.Node)} does not match node {GoText.Quote(node.Node)}";
            }

            if (EnsureCheck(check) is { } checkRefused)
            {
                return $"failed inserting check: {checkRefused} on node {GoText.Quote(check.Node)}";
            }
        }

        return null;
    }

    public string? EnsureNode(NodeRecord node)
    {
        NodeRecord? existing = NodeById(node.Id);
        if (existing is not null)
        {
            if (!string.Equals(existing.Node, node.Node, StringComparison.Ordinal))
            {
                if (NameConflict(node, mayAdopt: false) is { } reserved)
                {
                    return $"Error while renaming Node ID: {GoText.Quote(node.Id)} ({node.Address}): {reserved}";
                }

                // The same machine under a new name: all that belonged to the old name goes with it.
                DeleteNode(existing.Node);
            }
        }
        else if (node.Id.Length > 0 && NameConflict(node, mayAdopt: true) is { } reserved)
        {
            return $"Error while renaming Node ID: {GoText.Quote(node.Id)}: {reserved}";
        }

        existing ??= Node(node.Node);
        if (existing is not null && existing.IsSame(node))
        {
            return null;
        }

        NodeRecord stored = node with { CreateIndex = existing?.CreateIndex ?? _index, ModifyIndex = _index };
        NoteNode(stored);

        // Whoever carried the name until now, the node itself or one that lost its claim, is no longer found by its ID.
        Set(Schema.Nodes, stored);
        Touch(Schema.Nodes);
        TouchServicesOf(stored.Node);
        return null;
    }

    public string? EnsureService(ServiceRecord service)
    {
        if (Node(service.Node) is null)
        {
            return "Missing node registration";
        }

        service = WithVirtualIp(service);
        ServiceRecord? existing = Service(service.Node, service.Id);
        if (existing is not null && existing.IsSame(service))
        {
            return null;
        }

        ServiceRecord stored = service with { CreateIndex = existing?.CreateIndex ?? _index, ModifyIndex = _index };
        NoteService(existing, stored);
        Set(Schema.Services, stored);
        OnServiceChanged(existing, stored);
        if (ConnectTarget(stored) is { } target)
        {
            Touch(IndexNames.ConnectFamily + target);
        }

        Touch(Schema.Services);
        Touch(IndexNames.ServiceFamily + stored.Service);
        if (existing is not null)
        {
            // The names that the instance had before: where nothing has changed this touches once more.
            TouchOrExtinguish(existing);
        }

        return null;
    }

    public string? EnsureCheck(CheckRecord check)
    {
        if (PrepareCheck(check, out CheckChange change) is { } refused)
        {
            return refused;
        }

        foreach (SessionRecord session in SessionsEndedBy(change.After))
        {
            SessionDestroy(session.Id);
        }

        StoreCheck(change);
        return null;
    }

    /// <summary>Removes a node with its services, checks, coordinates and sessions; an unknown one is no error.</summary>
    public void DeleteNode(string name)
    {
        if (Node(name) is null)
        {
            return;
        }

        foreach (ServiceRecord service in Scan(Schema.Services, TableKey.Under(name)))
        {
            DeleteService(name, service.Id);
        }

        foreach (CheckRecord check in Scan(Schema.Checks, TableKey.Under(name)))
        {
            DeleteCheck(name, check.CheckId);
        }

        if (RemovePrefix(Schema.Coordinates, TableKey.Under(name)))
        {
            Touch(Schema.Coordinates);
        }

        Remove(Schema.Nodes, new(name));
        Touch(Schema.Nodes);
        foreach (SessionRecord session in Scan(Schema.SessionsByNode, TableKey.Under(name)))
        {
            SessionDestroy(session.Id);
        }
    }

    /// <summary>Removes an instance and its checks; an unknown one is no error.</summary>
    public void DeleteService(string node, string id)
    {
        if (Service(node, id) is not { } service)
        {
            return;
        }

        NoteInstance(node, id);
        foreach (CheckRecord check in Scan(Schema.ChecksByService, TableKey.Under(node, id)))
        {
            DeleteCheck(node, check.CheckId);
        }

        Remove(Schema.Services, new(node, id));
        Touch(Schema.Services);
        TouchOrExtinguish(service);
        OnServiceChanged(service, after: null);
    }

    /// <summary>Removes a check and ends the sessions that depended on it; an unknown one is no error.</summary>
    public void DeleteCheck(string node, string id)
    {
        if (Check(node, id) is not { } check)
        {
            return;
        }

        NoteCheck(check, after: null);
        Remove(Schema.Checks, new(node, id));
        TouchServicesOfCheck(check);
        Touch(Schema.Checks);
        foreach (SessionRecord session in SessionsOfCheck(node, id))
        {
            SessionDestroy(session.Id);
        }
    }

    /// <summary>The name of the service that an instance makes reachable in the mesh.</summary>
    internal static string? ConnectTarget(ServiceRecord service) => service.MeshName;

    /// <summary>
    /// A name that a living node with another ID carries cannot be taken. Alive is what gossip says: a node whose serfHealth
    /// is critical has lost its claim, and one without that check was registered from outside and never had one.
    /// </summary>
    /// <param name="mayAdopt">Whether a living node that has no ID yet may be given the claimant's.</param>
    private string? NameConflict(NodeRecord claimant, bool mayAdopt)
    {
        if (Node(claimant.Node) is not { } holder
            || (holder.Id.Length == 0 && mayAdopt)
            || string.Equals(holder.Id, claimant.Id, StringComparison.OrdinalIgnoreCase)
            || Check(holder.Node, CheckRecord.SerfHealthId) is null or { Status: CheckStatus.Critical })
        {
            return null;
        }

        return $"Node name {claimant.Node} is reserved by node {holder.Id} with name {holder.Node} ({holder.Address})";
    }

    /// <returns>Why the check cannot be stored, or null.</returns>
    private string? PrepareCheck(CheckRecord check, out CheckChange change)
    {
        change = default;
        if (Node(check.Node) is null)
        {
            return "Missing node registration";
        }

        CheckRecord stored = check.Status.Length == 0 ? check with { Status = CheckStatus.Critical } : check;
        if (stored.ServiceId.Length > 0)
        {
            if (Service(stored.Node, stored.ServiceId) is not { } service)
            {
                return "Missing service registration";
            }

            stored = stored with { ServiceName = service.Service, ServiceTags = service.Tags };
        }

        change = new CheckChange(Check(check.Node, check.CheckId), stored);
        return null;
    }

    private void StoreCheck(CheckChange change)
    {
        (CheckRecord? existing, CheckRecord stored) = change;
        if (existing is not null && existing.IsSame(stored))
        {
            return;
        }

        stored = stored with { CreateIndex = existing?.CreateIndex ?? _index, ModifyIndex = _index };
        bool keepsServices = existing?.ServiceId == stored.ServiceId;
        if (existing is not null && !keepsServices)
        {
            TouchServicesOfCheck(existing);
        }

        NoteCheck(existing, stored);
        NoteJoined(stored);
        Set(Schema.Checks, stored);
        Touch(Schema.Checks);
        long bytesBefore = Meter.Release23Bytes;
        long stepsBefore = Meter.Steps;
        TouchServicesOfCheck(stored);
        if (keepsServices)
        {
            // Followers of releases up to 2.4 touch them for the former check too, and the limits must protect those.
            Meter.HoldInRelease23(Meter.Release23Bytes - bytesBefore);
            Meter.Step(Meter.Steps - stepsBefore);
        }
    }

    private IEnumerable<SessionRecord> SessionsEndedBy(CheckRecord check) =>
        check.Status == CheckStatus.Critical ? SessionsOfCheck(check.Node, check.CheckId) : [];

    private IEnumerable<SessionRecord> SessionsOfCheck(string node, string id) => Scan(Schema.SessionsByCheck, TableKey.Under(node, id));

    /// <summary>A check of an instance concerns its service; one of the node concerns every service there.</summary>
    private void TouchServicesOfCheck(CheckRecord check)
    {
        if (check.ServiceId.Length == 0)
        {
            TouchServicesOf(check.Node);
        }
        else if (Service(check.Node, check.ServiceId) is { } service)
        {
            Touch(IndexNames.ServiceFamily + service.Service);
        }
    }

    private void TouchServicesOf(string node)
    {
        // The instances of one service mostly have similar IDs, so they follow each other.
        string? touched = null;
        foreach (ServiceRecord service in Prefix(Schema.Services, TableKey.Under(node)))
        {
            if (service.Service == touched)
            {
                Meter.HoldInRelease23(RepeatedTouchBytesInRelease23 + (2L * touched.Length));
                Meter.Step();
            }
            else
            {
                touched = service.Service;
                Touch(IndexNames.ServiceFamily + touched);
            }
        }
    }

    /// <summary>Marks the names that an instance, removed or replaced, was known under; a name that now has none is extinct.</summary>
    private void TouchOrExtinguish(ServiceRecord former)
    {
        TouchOrExtinguish(IndexNames.ServiceFamily + former.Service, Has(Schema.ServicesByName, TableKey.Under(former.Service)));
        if (ConnectTarget(former) is { } target)
        {
            TouchOrExtinguish(IndexNames.ConnectFamily + target, Has(Schema.ServicesByConnect, TableKey.Under(target)));
        }
    }

    private void TouchOrExtinguish(string indexName, bool exists)
    {
        if (exists)
        {
            Touch(indexName);
            return;
        }

        Remove(Schema.Indexes, new(indexName));
        Touch(IndexNames.ServiceLastExtinction);
    }

    /// <param name="Before">Null for a new check.</param>
    private readonly record struct CheckChange(CheckRecord? Before, CheckRecord After);
}
