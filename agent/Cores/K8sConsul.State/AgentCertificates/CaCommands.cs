using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>Replaces the CA's configuration, roots and keys in one step, so that a failover cannot interrupt a rotation.</summary>
/// <param name="ExpectedIndex">The command has no effect unless <see cref="StateSnapshot.CaIndex"/> is still this.</param>
[Versioned]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record CaSetCommand(CaRecords Records, ulong ExpectedIndex) : ChangeCommand
{
    public override CommandType Type => CommandType.ConnectCaConfig;

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(4);
        writer.Field("Index"u8, ExpectedIndex);
        writer.WriteRaw("Config"u8);
        CaCodec.Write(writer, Records.Configuration ?? new CaConfigurationRecord());
        writer.WriteRaw("Roots"u8);
        CaCodec.WriteRoots(writer, Records.Roots);
        writer.WriteRaw("Keys"u8);
        writer.WriteListHeader(Records.Keys.Count);
        foreach (AgentCaRecord key in Records.Keys)
        {
            AgentCaCodec.Write(writer, key);
        }
    }

    internal static CaSetCommand Read(ref MsgPackReader reader)
    {
        var records = new CaRecords(Configuration: null, [], []);
        ulong expected = 0;
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            (records, expected) = reader.ReadText() switch
            {
                "Index" => (records, reader.ReadUInt()),
                "Config" => (records with { Configuration = CaCodec.ReadConfiguration(ref reader) }, expected),
                "Roots" => (records with { Roots = CaCodec.ReadRoots(ref reader) }, expected),
                "Keys" => (records with { Keys = ReadKeys(ref reader) }, expected),
                _ => (CatalogCodec.Skip(ref reader, records), expected),
            };
        }

        return new CaSetCommand(records, expected);
    }

    internal override CommandResult ApplyTo(StateTransaction transaction) => CommandResult.Of(transaction.CaSet(Records, ExpectedIndex));

    private static AgentCaRecord[] ReadKeys(ref MsgPackReader reader)
    {
        var keys = new AgentCaRecord[reader.ReadBoundedList()];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i] = AgentCaCodec.Read(ref reader);
        }

        return keys;
    }
}

/// <summary>Reserves the serial number of a leaf. It has no effect unless the number is above all earlier ones.</summary>
[Versioned]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record CaSerialCommand(ulong Serial) : ChangeCommand
{
    public override CommandType Type => CommandType.ConnectCa;

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(1);
        writer.Field("Serial"u8, Serial);
    }

    internal static CaSerialCommand Read(ref MsgPackReader reader)
    {
        ulong serial = 0;
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            serial = reader.ReadTextBytes().SequenceEqual("Serial"u8) ? reader.ReadUInt() : CatalogCodec.Skip(ref reader, serial);
        }

        return new CaSerialCommand(serial);
    }

    internal override CommandResult ApplyTo(StateTransaction transaction) => CommandResult.Of(transaction.CaReserveSerial(Serial));
}
