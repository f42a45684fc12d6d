using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>
/// Begins the next <see cref="MigrationStage"/>. It has no effect unless the stage <paramref name="After"/> still lasts, so a hold is
/// either committed or released, whichever the log has first.
/// </summary>
[StoredRecord]
[Since(FormatVersion.Release24)]
public sealed partial record MigrationCommand(ulong After, [property: Field(Codec = "Mode")] MigrationMode Mode, ulong SourceIndex)
    : ChangeCommand
{
    public override CommandType Type => CommandType.Migration;

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        bool isNext = MigrationRows.Read(transaction).Number == After;
        if (isNext)
        {
            MigrationRows.Write(transaction, new MigrationStage(After + 1, Mode, SourceIndex));
        }

        return CommandResult.Of(isNext);
    }

    private static MigrationMode ReadMode(ref MsgPackReader reader)
    {
        uint mode = reader.ReadUInt32();
        return mode <= (uint)MigrationMode.Returning
            ? (MigrationMode)mode
            : throw new MsgPackFormatException($"{mode} is no mode of a migration");
    }

    private static void WriteMode(MsgPackWriter writer, MigrationMode mode) => writer.WriteInt((long)mode);
}
