using System.Collections.Immutable;
using K8sConsul.Clustering.Sync;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Agent.Tests.Local;

/// <summary>The catalog of one node in a real <see cref="StateStore"/>, so that writes have their real effect on sessions.</summary>
internal sealed class StoreCatalog : ICatalogSync
{
    /// <summary>A token that does not exist.</summary>
    public const string Dead = "dead";

    /// <summary>A token that may read the node, but no service.</summary>
    public const string NodeOnly = "node-only";

    /// <summary>A token that may write services, but not read their node.</summary>
    public const string ServiceOnly = "service-only";

    private static readonly CatalogAnswer _notFound = new(CatalogOutcome.AclNotFound, "ACL not found");

    private readonly StateStore _store = new();
    private ulong _index;
    private StateCommand? _late;

    public StateSnapshot Current => _store.Current;

    public int Reads { get; private set; }

    /// <summary>Called after each write.</summary>
    public Action Written { get; set; } = static () => { };

    /// <summary>Whether the next write times out. It then commits just before the write after it, or in <see cref="CommitLate"/>.</summary>
    public bool DelaysNextWrite { get; set; }

    public void CommitLate()
    {
        if (_late is { } command)
        {
            _late = null;
            Apply(command);
        }
    }

    public ValueTask<RemoteRead> ReadAsync(string token, CancellationToken stop)
    {
        Reads++;
        return new(token == Dead ? new RemoteRead(_notFound, null) : new RemoteRead(CatalogAnswer.Done, Visible(token)));
    }

    public ValueTask<CatalogAnswer> RegisterAsync(CatalogRegistration registration, CancellationToken stop) =>
        new(registration.Token == Dead ? _notFound : Apply(registration.ToRequest("dc1").ToCommand()));

    public ValueTask<CatalogAnswer> DeregisterAsync(CatalogDeregistration deregistration, CancellationToken stop)
    {
        var command = new DeregisterCommand(deregistration.NodeName, deregistration.ServiceId, deregistration.CheckId);
        return new(deregistration.Token == Dead ? _notFound : Apply(command));
    }

    public CatalogAnswer Apply(StateCommand command)
    {
        CommitLate();
        if (DelaysNextWrite)
        {
            DelaysNextWrite = false;
            _late = command;
            return new CatalogAnswer(CatalogOutcome.Failed, "timed out");
        }

        Assert.Null(_store.Apply(++_index, command).Refused);
        _store.Publish();
        Written();
        return CatalogAnswer.Done;
    }

    private RemoteNode Visible(string token)
    {
        if (Current.Node(Define.Node) is not { } node)
        {
            return new RemoteNode();
        }

        if (token == ServiceOnly)
        {
            return new RemoteNode { IsFiltered = true };
        }

        bool seesServices = token != NodeOnly;
        return new RemoteNode
        {
            Info = new NodeInfo { Id = node.Id, Name = node.Node, Address = node.Address },
            IsFiltered = !seesServices && Current.ServicesOfNode(node.Node).Any(),
            Services = Current.ServicesOfNode(node.Node)
                .Where(_ => seesServices)
                .ToImmutableSortedDictionary(static service => service.Id, static service => service, StringComparer.Ordinal),
            Checks = Current.ChecksOfNode(node.Node).Checks
                .Where(check => seesServices || check.ServiceId.Length == 0)
                .ToImmutableSortedDictionary(static check => check.CheckId, static check => check, StringComparer.Ordinal),
        };
    }
}
