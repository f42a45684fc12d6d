using System.Buffers;
using System.Security.Cryptography;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Snapshots;

/// <summary>
/// One of the three record types that hold config entries in a snapshot. Older types are written where older programs need them:
/// exports while servers without the mesh may be left, and intentions with IDs so that Consul 1.8 can restore them.
/// </summary>
internal sealed class ConfigEntryForm(CommandType type) : SnapshotForm(type)
{
    /// <summary>Of a hash, only the length matters to <see cref="TryWrite"/>.</summary>
    private static readonly string _blankHash = Convert.ToBase64String(new byte[SHA256.HashSizeInBytes]);

    public override string Name => Schema.ConfigEntries.Name;

    public override IEnumerable<int> Write(ArrayBufferWriter<byte> buffer, Tables tables)
    {
        bool knowsMesh = tables.Get(Schema.Indexes, new(IndexNames.MeshRecords)) is not null;
        foreach (ConfigEntry entry in tables.All(Schema.ConfigEntries).Where(entry => TypeOf(entry, knowsMesh) == Type))
        {
            WriteEntry(buffer, entry, Intention.Of);
            yield return buffer.WrittenCount;
        }
    }

    public override bool TryWrite(ArrayBufferWriter<byte> buffer, TableEdits tables, object record)
    {
        if (record is not ConfigEntry entry || TypeOf(entry, tables.Get(Schema.Indexes, new(IndexNames.MeshRecords)) is not null) != Type)
        {
            return false;
        }

        WriteEntry(buffer, entry, static (intentions, source) => Intention.Of(intentions, source, _blankHash));
        return true;
    }

    public override void Decode(ref MsgPackReader reader)
    {
        if (Type == CommandType.LegacyIntention)
        {
            MeshPack.Read<Intention>(ref reader);
        }
        else
        {
            ReadEntry(ref reader);
        }
    }

    /// <remarks>Legacy intentions are read by <see cref="LegacyIntentions"/>, since several of them make one entry.</remarks>
    public override void Read(ref MsgPackReader reader, TableEdits tables, ulong lastIndex) =>
        tables.Set(Schema.ConfigEntries, ReadEntry(ref reader));

    private ConfigEntry ReadEntry(ref MsgPackReader reader) =>
        Type == CommandType.ExportedServices ? ExportedServicesCommand.ReadExports(ref reader) : MeshPack.ReadEntry(ref reader);

    private void WriteEntry(
        ArrayBufferWriter<byte> buffer, ConfigEntry entry, Func<ServiceIntentionsEntry, IntentionSource, Intention> convert)
    {
        switch (Type)
        {
            case CommandType.ExportedServices:
                ExportedServicesCommand.WriteExports(Begin(buffer), (ExportedServicesEntry)entry);
                break;
            case CommandType.LegacyIntention:
                // Reading normalizes the entry. A server that has read it must write the same bytes, or its hash would differ.
                var normal = (ServiceIntentionsEntry)entry.Normalize();
                foreach (IntentionSource source in normal.Sources)
                {
                    MeshPack.Write(Begin(buffer), convert(normal, source));
                }

                break;
            default:
                MeshPack.WriteEntry(Begin(buffer), entry);
                break;
        }
    }

    private static CommandType TypeOf(ConfigEntry entry, bool knowsMesh) => entry switch
    {
        // The older types have no place for the fields of later releases.
        _ when entry.RequiredVersion() > FormatVersion.ServiceMesh => CommandType.ConfigEntry,
        ExportedServicesEntry when !knowsMesh => CommandType.ExportedServices,
        ServiceIntentionsEntry { Meta.Count: 0, Jwt: null, Sources: [_, ..] sources } when sources.All(IsLegacy) =>
            CommandType.LegacyIntention,
        _ => CommandType.ConfigEntry,
    };

    private static bool IsLegacy(IntentionSource source) =>
        source is { LegacyId.Length: > 0, Permissions: [], Peer: "", Namespace: "", Partition: "", SamenessGroup: "" };
}
