using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Records;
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
    internal abstract string? Run(StateTransaction transaction, TxnRows results);
}

/// <summary>Operations that are applied together or not at all.</summary>
[StoredRecord(WrittenLast = "Ops")]
public sealed partial record TxnCommand(
    [property: Field("Ops", Codec = "Operations")] IReadOnlyList<TxnOperation> Operations) : ChangeCommand
{
    [Since(FormatVersion.Release23)]
    public KvStamp? Stamp { get; init; }

    public override CommandType Type => CommandType.Txn;

    internal override bool HasOwnTransaction => true;

    public override bool IsBoundedBySize(StateSnapshot state)
    {
        long retiredBytes = 0;
        foreach (TxnOperation operation in Operations)
        {
            if (operation is not TxnKvOperation kv || KvVerb.IsAboutTree(kv.Verb))
            {
                return false;
            }

            retiredBytes += state.KvRetiredBytes(kv.Entry.Key);
        }

        return retiredBytes <= KvCommand.RetiredBytesMax;
    }

    /// <summary>The body is the list of operations, or a map with that list and the stamp.</summary>
    internal static TxnCommand ReadBody(ref MsgPackReader reader) =>
        reader.PeekKind() == MsgPackKind.Map ? Read(ref reader) : new TxnCommand(ReadOperations(ref reader));

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        if (Stamp is null)
        {
            WriteOperations(writer, Operations);
        }
        else
        {
            Write(writer, this);
        }
    }

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        transaction.Stamp = Stamp;
        transaction.DeferVersions();
        CommandResult result = Run(transaction, Operations);
        if (!result.IsRefused)
        {
            transaction.AddDeferredVersions();
        }

        return result;
    }

    /// <summary>
    /// Runs operations in order. All are tried, so that every failing one is reported; with any failure the caller throws
    /// the transaction away.
    /// </summary>
    internal static CommandResult Run(StateTransaction transaction, IReadOnlyList<TxnOperation> operations)
    {
        var results = new TxnRows();
        var errors = new List<TxnError>();
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i].Run(transaction, results) is { } refused)
            {
                errors.Add(new TxnError(i, refused));
                transaction.Meter.Hold((long)sizeof(char) * refused.Length);
            }
        }

        return errors.Count == 0 ? new CommandResult { Succeeded = true, Results = results } : new CommandResult { Errors = errors };
    }

    private static void WriteOperations(MsgPackWriter writer, IReadOnlyList<TxnOperation> operations)
    {
        writer.WriteListHeader(operations.Count);
        foreach (TxnOperation operation in operations)
        {
            KvExpiry? expiry = (operation as TxnKvOperation)?.Expiry;
            writer.WriteListHeader(expiry is null ? 3 : 4);
            writer.WriteText(operation.Kind);
            writer.WriteText(operation.Verb);
            operation.WriteObject(writer);
            if (expiry is not null)
            {
                KvExpiry.Write(writer, expiry);
            }
        }
    }

    private static List<TxnOperation> ReadOperations(ref MsgPackReader reader)
    {
        int count = reader.ReadBoundedList();
        var operations = new List<TxnOperation>(count);
        for (int i = 0; i < count; i++)
        {
            operations.Add(ReadOperation(ref reader));
        }

        return operations;
    }

    private static TxnOperation ReadOperation(ref MsgPackReader reader)
    {
        int parts = reader.ReadListHeader();
        if (parts is not (3 or 4))
        {
            throw Misshapen();
        }

        string kind = reader.ReadText();
        string verb = reader.ReadText();
        TxnOperation operation = kind switch
        {
            "kv" => new TxnKvOperation(verb, KvRecord.Read(ref reader)),
            "kv-or-empty" => new TxnKvOperation(verb, KvRecord.Read(ref reader)) { OrEmpty = true },
            TxnSettingsCheck.Name => TxnSettingsCheck.ReadObject(ref reader) with { Verb = verb },
            "node" => new TxnNodeOperation(verb, RegisterCommand.Read(ref reader).Node),
            "service" => new TxnServiceOperation(verb, CatalogCodec.ReadService(ref reader, string.Empty) ?? throw Missing()),
            "check" => new TxnCheckOperation(verb, CatalogCodec.ReadCheck(ref reader, string.Empty) ?? throw Missing()),
            _ => throw new MsgPackFormatException($"operation kind '{kind}' is unknown to this version"),
        };
        if (parts == 3)
        {
            return operation;
        }

        return operation is TxnKvOperation kv ? kv with { Expiry = KvExpiry.Read(ref reader) } : throw Misshapen();
    }

    private static MsgPackFormatException Misshapen() => new("a transaction's operation is a list of three, or of four with an expiry");

    private static MsgPackFormatException Missing() => new("a transaction's operation lacks its object");
}
