using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>One operation of a transaction.</summary>
public abstract record TxnOperation(string Verb) : IVersioned
{
    /// <summary>What it is about, as the log says it.</summary>
    internal abstract string Kind { get; }

    public abstract FormatVersion RequiredVersion();

    internal abstract void WriteObject(MsgPackWriter writer);

    /// <returns>Why the operation was refused, in Consul's words, or null.</returns>
    internal abstract string? Run(StateTransaction transaction, List<TxnResult> results);
}

/// <summary>Operations that are applied together or not at all.</summary>
[Versioned]
public sealed partial record TxnCommand(IReadOnlyList<TxnOperation> Operations) : ChangeCommand
{
    public override CommandType Type => CommandType.Txn;

    internal override bool CanRollBack => true;

    internal static TxnCommand Read(ref MsgPackReader reader)
    {
        int count = reader.ReadBoundedList();
        var operations = new List<TxnOperation>(count);
        for (int i = 0; i < count; i++)
        {
            if (reader.ReadListHeader() != 3)
            {
                throw new MsgPackFormatException("a transaction's operation is a list of three");
            }

            string kind = reader.ReadText();
            string verb = reader.ReadText();
            operations.Add(kind switch
            {
                "kv" => new TxnKvOperation(verb, KvCodec.Read(ref reader)),
                "kv-or-empty" => new TxnKvOperation(verb, KvCodec.Read(ref reader)) { OrEmpty = true },
                "node" => new TxnNodeOperation(verb, RegisterCommand.Read(ref reader).Node),
                "service" => new TxnServiceOperation(verb, CatalogCodec.ReadService(ref reader, string.Empty) ?? throw Missing()),
                "check" => new TxnCheckOperation(verb, CatalogCodec.ReadCheck(ref reader, string.Empty) ?? throw Missing()),
                _ => throw new MsgPackFormatException($"operation kind '{kind}' is unknown to this version"),
            });
        }

        return new TxnCommand(operations);
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteListHeader(Operations.Count);
        foreach (TxnOperation operation in Operations)
        {
            writer.WriteListHeader(3);
            writer.WriteText(operation.Kind);
            writer.WriteText(operation.Verb);
            operation.WriteObject(writer);
        }
    }

    internal override CommandResult ApplyTo(StateTransaction transaction) => Run(transaction, Operations);

    /// <summary>
    /// Runs operations in order. All are tried, so that every failing one is reported; with any failure the caller throws
    /// the transaction away.
    /// </summary>
    internal static CommandResult Run(StateTransaction transaction, IReadOnlyList<TxnOperation> operations)
    {
        var results = new List<TxnResult>();
        var errors = new List<TxnError>();
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i].Run(transaction, results) is { } refused)
            {
                errors.Add(new TxnError(i, refused));
            }
        }

        return errors.Count == 0 ? new CommandResult { Succeeded = true, Results = results } : new CommandResult { Errors = errors };
    }

    private static MsgPackFormatException Missing() => new("a transaction's operation lacks its object");
}
