using K8sConsul.State.Radix;
using K8sConsul.State.Records;

namespace K8sConsul.State.Transactions;

/// <summary>
/// Collects what an <see cref="IInstanceObserver"/> is told. Each write calls a method of this file when it changes a record. A write that
/// cannot matter, such as a new output of a check, costs only a few comparisons.
/// </summary>
/// <remarks>
/// Only names are collected, because each instance has all checks of its node. The records are read one instance at a time afterwards,
/// the former ones from the original tables. So a command that changes instances must begin its own transaction.
/// </remarks>
internal sealed partial class StateTransaction
{
    /// <summary>An entry of a dictionary that grows by doubling, and the header of a folded ID.</summary>
    private const int NotedInstanceBytes = 128;

    // The instances that the entry under way has touched, in order. The names are folded like those of the tables.
    private OrderedDictionary<(string Node, string Id), bool>? _instances;

    // The node of the instance that was noted last, so that the next one shares its folded name and the count of its checks.
    private (string Name, string Folded, int Checks)? _notedNode;

    /// <summary>Whether <see cref="ReportInstances"/> will be called.</summary>
    public bool NotesInstances { get; init; }

    /// <summary>Reports the instances that the entry under way has touched. Call it only if the entry was accepted.</summary>
    public void ReportInstances(IInstanceObserver? observer)
    {
        if (observer is null || _instances is null)
        {
            return;
        }

        var original = new HealthReader(new TableEdits(Original));
        var changed = new HealthReader(this);
        foreach ((string node, string id) in _instances.Keys)
        {
            HealthRecord? before = original.Read(node, id);
            HealthRecord? after = changed.Read(node, id);
            if (before is not null || after is not null)
            {
                observer.OnChanged(_index, new InstanceChange(before, after, IsNodeRemoved: after is null && Node(node) is null));
            }
        }
    }

    private void NoteNode(NodeRecord after)
    {
        if (NotesInstances && Node(after.Node) is { } before && before.Address != after.Address)
        {
            NoteInstancesOn(after.Node);
        }
    }

    private void NoteService(ServiceRecord? before, ServiceRecord after)
    {
        if (NotesInstances && (before is null || !IsServedAlike(before, after)))
        {
            NoteInstance(after.Node, after.Id);
        }
    }

    private static bool IsServedAlike(ServiceRecord before, ServiceRecord after) =>
        before.Service == after.Service
        && before.Address == after.Address
        && before.Port == after.Port
        && before.Tags.SequenceEqual(after.Tags, StringComparer.Ordinal);

    /// <param name="before">Null for a new check.</param>
    /// <param name="after">Null for a check that is removed.</param>
    private void NoteCheck(CheckRecord? before, CheckRecord? after)
    {
        if (NotesInstances && (before?.Status != after?.Status || before?.ServiceId != after?.ServiceId))
        {
            NoteInstancesIfFailing(before);
            NoteInstancesIfFailing(after);
        }
    }

    /// <summary>A passing check has the same effect as none.</summary>
    private void NoteInstancesIfFailing(CheckRecord? check)
    {
        if (check is not { Status: CheckStatus.Critical or CheckStatus.Warning })
        {
            return;
        }

        if (check.ServiceId.Length == 0)
        {
            NoteInstancesOn(check.Node);
        }
        else
        {
            NoteInstance(check.Node, check.ServiceId);
        }
    }

    private void NoteInstancesOn(string node)
    {
        foreach (ServiceRecord service in Prefix(Schema.Services, TableKey.Under(node)))
        {
            NoteInstance(node, service.Id);
        }
    }

    private void NoteInstance(string node, string id)
    {
        if (!NotesInstances)
        {
            return;
        }

        if (_notedNode is not { } noted || noted.Name != node)
        {
            noted = (node, node.ToLowerInvariant(), Prefix(Schema.ChecksByService, TableKey.Under(node, string.Empty)).Count());
            _notedNode = noted;
            Meter.Hold((long)sizeof(char) * node.Length);
        }

        _instances ??= new();
        if (_instances.TryAdd((noted.Folded, id.ToLowerInvariant()), value: true))
        {
            Meter.Hold(NotedInstanceBytes + ((long)sizeof(char) * id.Length));

            // The report goes through the node's checks for each instance, and release 2.3 keeps a list of them for each.
            Meter.Visit(noted.Checks);
            Meter.HoldInRelease23(2L * IntPtr.Size * noted.Checks);
        }
    }

    /// <summary>Reads a node and its checks once for all its instances that follow each other.</summary>
    private sealed class HealthReader(TableEdits tables)
    {
        private string? _node;
        private NodeRecord? _host;
        private CheckRecord[] _nodeChecks = [];

        public HealthRecord? Read(string node, string id)
        {
            if (node != _node)
            {
                _node = node;
                _host = tables.Get(Schema.Nodes, new(node));
                _nodeChecks = [.. tables.Prefix(Schema.ChecksByService, TableKey.Under(node, string.Empty))];
            }

            if (_host is null || tables.Get(Schema.Services, new(node, id)) is not { } service)
            {
                return null;
            }

            RadixRange<CheckRecord> own = tables.Prefix(Schema.ChecksByService, TableKey.Under(node, id));
            CheckRecord[] checks = own.IsEmpty ? _nodeChecks : [.. _nodeChecks, .. own];
            return new HealthRecord(_host, service, BelongingTo(service, checks));
        }

        /// <returns>Nearly always the same array.</returns>
        private static CheckRecord[] BelongingTo(ServiceRecord service, CheckRecord[] checks)
        {
            return Array.TrueForAll(checks, Belongs) ? checks : Array.FindAll(checks, Belongs);

            bool Belongs(CheckRecord check) => ServiceCheckTally.Belongs(check, service);
        }
    }
}
