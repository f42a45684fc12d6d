using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>An operation on a node, a service or a check. What they have in common is how the verbs work.</summary>
public abstract record TxnCatalogOperation(string Verb) : TxnOperation(Verb)
{
    [Values(typeof(CatalogVerb))]
    internal string CatalogOperation => Verb;

    /// <summary>What the operation is about, as refusals call it.</summary>
    private protected abstract string Place { get; }

    /// <summary>What compare-and-set verbs expect; 0 expects absence, but not when something is deleted.</summary>
    private protected abstract ulong ExpectedIndex { get; }

    internal override string? Run(StateTransaction transaction, TxnRows results)
    {
        switch (Verb)
        {
            case CatalogVerb.Get:
                if (Find(transaction) is not { } found)
                {
                    return $"{Place} doesn't exist";
                }

                results.Add(found);
                return null;
            case CatalogVerb.Cas when IndexIn(transaction) != (ExpectedIndex == 0 ? null : ExpectedIndex):
                return $"failed to set {Place}, index is stale";
            case CatalogVerb.Set:
            case CatalogVerb.Cas:
                if (Ensure(transaction) is { } refused)
                {
                    return refused;
                }

                results.Add(Find(transaction)!.Value);
                return null;
            case CatalogVerb.DeleteCas when IndexIn(transaction) != ExpectedIndex:
                return $"failed to delete {Place}, index is stale";
            case CatalogVerb.Delete:
            case CatalogVerb.DeleteCas:
                Delete(transaction);
                return null;
            default:
                return $"unknown {char.ToUpperInvariant(Kind[0])}{Kind[1..]} verb {GoText.Quote(Verb)}";
        }
    }

    private protected abstract ulong? IndexIn(StateTransaction transaction);

    private protected abstract TxnResult? Find(StateTransaction transaction);

    private protected abstract string? Ensure(StateTransaction transaction);

    private protected abstract void Delete(StateTransaction transaction);
}

[Versioned]
public sealed partial record TxnNodeOperation(string Verb, NodeRecord Node) : TxnCatalogOperation(Verb)
{
    internal override string Kind => "node";

    private protected override string Place => $"node {GoText.Quote(Node.Node)}";

    private protected override ulong ExpectedIndex => Node.ModifyIndex;

    internal override void WriteObject(MsgPackWriter writer) => new RegisterCommand { Node = Node }.WriteBody(writer);

    private protected override ulong? IndexIn(StateTransaction transaction) => transaction.Node(Node.Node)?.ModifyIndex;

    /// <summary>Where the operation gives an ID, it alone counts.</summary>
    private protected override TxnResult? Find(StateTransaction transaction) =>
        (Node.Id.Length > 0 ? transaction.NodeById(Node.Id) : transaction.Node(Node.Node)) is { } node ? new TxnResult(Node: node) : null;

    private protected override string? Ensure(StateTransaction transaction) => transaction.EnsureNode(Node);

    private protected override void Delete(StateTransaction transaction) => transaction.DeleteNode(Node.Node);
}

[Versioned]
public sealed partial record TxnServiceOperation(string Verb, ServiceRecord Service) : TxnCatalogOperation(Verb)
{
    internal override string Kind => "service";

    private protected override string Place => $"service {GoText.Quote(Service.Id)} on node {GoText.Quote(Service.Node)}";

    private protected override ulong ExpectedIndex => Service.ModifyIndex;

    internal override void WriteObject(MsgPackWriter writer) => CatalogCodec.WriteService(writer, Service);

    private protected override ulong? IndexIn(StateTransaction transaction) => transaction.Service(Service.Node, Service.Id)?.ModifyIndex;

    private protected override TxnResult? Find(StateTransaction transaction) =>
        transaction.Service(Service.Node, Service.Id) is { } service ? new TxnResult(Service: service) : null;

    private protected override string? Ensure(StateTransaction transaction) => transaction.EnsureService(Service);

    private protected override void Delete(StateTransaction transaction) => transaction.DeleteService(Service.Node, Service.Id);
}

[Versioned]
public sealed partial record TxnCheckOperation(string Verb, CheckRecord Check) : TxnCatalogOperation(Verb)
{
    internal override string Kind => "check";

    private protected override string Place => $"check {GoText.Quote(Check.CheckId)} on node {GoText.Quote(Check.Node)}";

    private protected override ulong ExpectedIndex => Check.ModifyIndex;

    internal override void WriteObject(MsgPackWriter writer) => CatalogCodec.WriteCheck(writer, Check);

    private protected override ulong? IndexIn(StateTransaction transaction) => transaction.Check(Check.Node, Check.CheckId)?.ModifyIndex;

    private protected override TxnResult? Find(StateTransaction transaction) =>
        transaction.Check(Check.Node, Check.CheckId) is { } check ? new TxnResult(Check: check) : null;

    private protected override string? Ensure(StateTransaction transaction) => transaction.EnsureCheck(Check);

    private protected override void Delete(StateTransaction transaction) => transaction.DeleteCheck(Check.Node, Check.CheckId);
}
