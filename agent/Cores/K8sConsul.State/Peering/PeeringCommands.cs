using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>Stores a peering in place of the one with its name, or deletes it; then only the name matters.</summary>
/// <param name="IsDeletion">Which of both.</param>
/// <param name="Peering">What is stored.</param>
/// <param name="ExpectedIndex">The <see cref="PeeringRecord.ModifyIndex"/> of what it replaces, or 0 for none: of two calls that make the same token good, one is refused.</param>
[Versioned]
[Since(FormatVersion.Peerings)]
public sealed partial record PeeringCommand(bool IsDeletion, PeeringRecord Peering, ulong ExpectedIndex) : ChangeCommand
{
    public override CommandType Type => CommandType.Peering;

    internal static PeeringCommand Read(ref MsgPackReader reader)
    {
        var command = new PeeringCommand(IsDeletion: false, new PeeringRecord { Name = string.Empty }, 0);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            command = name switch
            {
                _ when name.SequenceEqual("Delete"u8) => command with { IsDeletion = reader.ReadBool() },
                _ when name.SequenceEqual("Expected"u8) => command with { ExpectedIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Peering"u8) => command with { Peering = PeeringCodec.ReadPeering(ref reader) },
                _ => CatalogCodec.Skip(ref reader, command),
            };
        }

        return command;
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(3);
        writer.Field("Delete"u8, IsDeletion);
        writer.Field("Expected"u8, ExpectedIndex);
        writer.WriteRaw("Peering"u8);
        PeeringCodec.Write(writer, Peering);
    }

    internal override CommandResult ApplyTo(StateTransaction transaction) =>
        CommandResult.Of(IsDeletion ? transaction.PeeringDelete(Peering.Name) : transaction.PeeringSet(Peering, ExpectedIndex));
}

/// <summary>Replaces or deletes the config entry exported-services, in the form that servers without the mesh read.</summary>
/// <param name="Exports">Null deletes.</param>
/// <param name="CheckIndex">Only if what is stored is at this index, or nothing is and this is 0; null for always.</param>
[Versioned]
[Since(FormatVersion.ExportedServices)]
public sealed partial record ExportedServicesCommand(ExportedServicesEntry? Exports, ulong? CheckIndex) : ChangeCommand
{
    public override CommandType Type => CommandType.ExportedServices;

    internal static ExportedServicesCommand Read(ref MsgPackReader reader)
    {
        var command = new ExportedServicesCommand(Exports: null, CheckIndex: null);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            command = name switch
            {
                _ when name.SequenceEqual("CAS"u8) => command with { CheckIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Exports"u8) => command with { Exports = PeeringCodec.ReadExports(ref reader) },
                _ => CatalogCodec.Skip(ref reader, command),
            };
        }

        return command;
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader((CheckIndex is null ? 0 : 1) + (Exports is null ? 0 : 1));
        if (CheckIndex is { } index)
        {
            writer.Field("CAS"u8, index);
        }

        if (Exports is not null)
        {
            writer.WriteRaw("Exports"u8);
            PeeringCodec.Write(writer, Exports);
        }
    }

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        ConfigEntry? present = transaction.ConfigEntryGet(ConfigEntryKinds.ExportedServices, ExportedServicesEntry.EntryName);
        if (CheckIndex is { } expected && (present?.ModifyIndex ?? 0) != expected)
        {
            return CommandResult.Lost;
        }

        if (Exports is null)
        {
            transaction.ConfigEntryDelete(ConfigEntryKinds.ExportedServices, ExportedServicesEntry.EntryName);
        }
        else
        {
            transaction.ConfigEntrySet(Exports);
        }

        return CommandResult.Done;
    }
}
