using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>Adds or updates a node, and with it a service and checks.</summary>
[Versioned]
public sealed partial record RegisterCommand : ChangeCommand
{
    public required NodeRecord Node { get; init; }

    /// <summary>Leave a node that exists as it is, whatever <see cref="Node"/> says about it.</summary>
    public bool SkipNodeUpdate { get; init; }

    public ServiceRecord? Service { get; init; }

    public IReadOnlyList<CheckRecord> Checks { get; init; } = [];

    public override CommandType Type => CommandType.Register;

    internal override bool HasOwnTransaction => true;

    internal static RegisterCommand Read(ref MsgPackReader reader) => RegisterRequest.Read(ref reader).ToCommand();

    protected internal override void WriteBody(MsgPackWriter writer) => RegisterRequest.Write(writer, RegisterRequest.Of(this));

    internal override CommandResult ApplyTo(StateTransaction transaction) =>
        CommandResult.Of(transaction.Register(Node, SkipNodeUpdate, Service, Checks));
}

/// <summary>Removes a service, a check, or with neither named the whole node. A service wins over a check.</summary>
[Versioned]
public sealed partial record DeregisterCommand(string Node, string ServiceId, string CheckId) : ChangeCommand
{
    public override CommandType Type => CommandType.Deregister;

    internal override bool HasOwnTransaction => true;

    internal static DeregisterCommand Read(ref MsgPackReader reader)
    {
        var command = new DeregisterCommand(string.Empty, string.Empty, string.Empty);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            command = name switch
            {
                _ when name.SequenceEqual("CheckID"u8) => command with { CheckId = reader.ReadText() },
                _ when name.SequenceEqual("Node"u8) => command with { Node = reader.ReadText() },
                _ when name.SequenceEqual("ServiceID"u8) => command with { ServiceId = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, command),
            };
        }

        return command;
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(3);
        writer.Field("CheckID"u8, CheckId);
        writer.Field("Node"u8, Node);
        writer.Field("ServiceID"u8, ServiceId);
    }

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        if (ServiceId.Length > 0)
        {
            transaction.DeleteService(Node, ServiceId);
        }
        else if (CheckId.Length > 0)
        {
            transaction.DeleteCheck(Node, CheckId);
        }
        else
        {
            transaction.DeleteNode(Node);
        }

        return CommandResult.Done;
    }
}

/// <summary>Latest coordinates of nodes, gathered by the leader over a few seconds.</summary>
[Versioned]
public sealed partial record CoordinateCommand(IReadOnlyList<CoordinateRecord> Updates) : ChangeCommand
{
    public override CommandType Type => CommandType.CoordinateBatch;

    internal static CoordinateCommand Read(ref MsgPackReader reader)
    {
        int count = reader.ReadBoundedList();
        var updates = new List<CoordinateRecord>(count);
        for (int i = 0; i < count; i++)
        {
            updates.Add(CoordinateCodec.Read(ref reader));
        }

        return new CoordinateCommand(updates);
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteListHeader(Updates.Count);
        foreach (CoordinateRecord update in Updates)
        {
            CoordinateCodec.Write(writer, update);
        }
    }

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        transaction.CoordinatesUpdate(Updates);
        return CommandResult.Done;
    }
}
