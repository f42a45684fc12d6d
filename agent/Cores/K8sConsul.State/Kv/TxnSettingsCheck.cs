using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>
/// Fails its transaction if a <see cref="KvRecord.IsSetting">setting</see> under a prefix was written or deleted since the caller's read.
/// A write gives a higher index, and a deletion a lower count. Tombstones would not do: they expire, and do not tell locks from settings.
/// </summary>
/// <remarks>
/// It is a kind of operation, and not a verb of <see cref="TxnKvOperation"/>. An older leader logs any verb as given, and all servers must
/// then refuse that entry alike.
/// </remarks>
/// <param name="Index">The highest index of the settings that the caller has read.</param>
/// <param name="Count">Their number.</param>
[Versioned]
[Since(FormatVersion.Release25)]
public sealed partial record TxnSettingsCheck(string Prefix, ulong Index, ulong Count) : TxnOperation(Name)
{
    /// <summary>The verb in the API, and the kind in the log.</summary>
    public const string Name = "check-settings";

    internal override string Kind => Name;

    internal static TxnSettingsCheck ReadObject(ref MsgPackReader reader) => reader.ReadListHeader() == 3
        ? new TxnSettingsCheck(reader.ReadText(), reader.ReadUInt(), reader.ReadUInt())
        : throw new MsgPackFormatException("a check of settings is a list of three");

    internal override void WriteObject(MsgPackWriter writer)
    {
        writer.WriteListHeader(3);
        writer.WriteText(Prefix);
        writer.WriteUInt(Index);
        writer.WriteUInt(Count);
    }

    internal override string? Run(StateTransaction transaction, TxnRows results)
    {
        (ulong index, ulong count) = transaction.KvSettings(Prefix);
        return index <= Index && count == Count ? null : $"the settings under {GoText.Quote(Prefix)} have changed";
    }
}
