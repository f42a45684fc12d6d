using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>What is done with a prepared query.</summary>
public static class PreparedQueryOperation
{
    public const string Create = "create";
    public const string Update = "update";
    public const string Delete = "delete";

    public static ValueSet All { get; } = new(Create, Update, Delete);
}

/// <summary>Stores a prepared query in place of the one with its ID, or deletes it; then only the ID matters.</summary>
[Versioned]
[Since(FormatVersion.PreparedQueries)]
public sealed partial record PreparedQueryCommand(
    [property: Values(typeof(PreparedQueryOperation))] string Operation, PreparedQueryRecord Query) : ChangeCommand
{
    public override CommandType Type => CommandType.PreparedQuery;

    internal static PreparedQueryCommand Read(ref MsgPackReader reader)
    {
        string operation = string.Empty;
        PreparedQueryRecord? query = null;
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            if (name.SequenceEqual("Op"u8))
            {
                operation = reader.ReadText();
            }
            else if (name.SequenceEqual("Query"u8))
            {
                query = PreparedQueryRecord.Read(ref reader);
            }
            else
            {
                reader.Skip();
            }
        }

        return new PreparedQueryCommand(operation, query ?? throw new MsgPackFormatException("a command about a prepared query lacks the query"));
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(2);
        writer.Field("Op"u8, Operation);
        writer.WriteRaw("Query"u8);
        PreparedQueryRecord.Write(writer, Query);
    }

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        switch (Operation)
        {
            case PreparedQueryOperation.Create or PreparedQueryOperation.Update:
                return CommandResult.Of(transaction.PreparedQuerySet(Query));
            case PreparedQueryOperation.Delete:
                transaction.PreparedQueryDelete(Query.Id);
                return CommandResult.Done;
            default:
                return CommandResult.Of($"Invalid PreparedQuery operation: {Operation}");
        }
    }
}
