using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>Stores <paramref name="Entry"/>, or deletes the entry with its kind and name.</summary>
[Versioned]
public sealed partial record ConfigEntryChange(ConfigEntry Entry, bool IsDeletion = false);

/// <summary>Changes config entries atomically.</summary>
/// <param name="ValidatedAt">
/// The <see cref="StateSnapshot.ConfigEntriesIndex"/> at which the leader validated the changes. At any other index the command does
/// nothing, so the rules that span entries hold although replicas do not evaluate them. Null applies at any index.
/// </param>
[Versioned]
[Since(FormatVersion.ServiceMesh)]
public sealed partial record ConfigEntryCommand(IReadOnlyList<ConfigEntryChange> Changes, ulong? ValidatedAt = null) : ChangeCommand
{
    public override CommandType Type => CommandType.ConfigEntry;

    /// <summary>From this command on, the services of terminating gateways get virtual IPs.</summary>
    [Since(FormatVersion.Release21)]
    public bool ActivatesLinkedAddresses { get; init; }

    internal static ConfigEntryCommand Read(ref MsgPackReader reader)
    {
        var command = new ConfigEntryCommand([]);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            command = reader.ReadText() switch
            {
                "Changes" => command with { Changes = ReadChanges(ref reader) },
                "ValidatedAt" => command with { ValidatedAt = reader.ReadUInt() },
                "ActivatesLinkedAddresses" => command with { ActivatesLinkedAddresses = reader.ReadBool() },
                _ => CatalogCodec.Skip(ref reader, command),
            };
        }

        return command;
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(1 + (ValidatedAt is null ? 0 : 1) + (ActivatesLinkedAddresses ? 1 : 0));
        writer.WriteRaw("Changes"u8);
        writer.WriteListHeader(Changes.Count);
        foreach (ConfigEntryChange change in Changes)
        {
            writer.WriteListHeader(2);
            MeshPack.WriteEntry(writer, change.Entry);
            writer.WriteBool(change.IsDeletion);
        }

        if (ValidatedAt is { } index)
        {
            writer.Field("ValidatedAt"u8, index);
        }

        if (ActivatesLinkedAddresses)
        {
            writer.WriteRaw("ActivatesLinkedAddresses"u8);
            writer.WriteBool(value: true);
        }
    }

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        if (ValidatedAt is { } index && index != transaction.ConfigEntriesIndex)
        {
            return CommandResult.Lost;
        }

        foreach ((ConfigEntry entry, bool isDeletion) in Changes)
        {
            if (isDeletion)
            {
                transaction.ConfigEntryDelete(entry.Kind, entry.Name);
            }
            else
            {
                transaction.ConfigEntrySet(entry);
            }
        }

        if (ActivatesLinkedAddresses)
        {
            transaction.ActivateLinkedAddresses();
        }

        return CommandResult.Done;
    }

    private static List<ConfigEntryChange> ReadChanges(ref MsgPackReader reader)
    {
        var changes = new List<ConfigEntryChange>();
        for (int left = reader.ReadBoundedList(); left > 0; left--)
        {
            changes.Add(reader.ReadListHeader() == 2
                ? new ConfigEntryChange(MeshPack.ReadEntry(ref reader), reader.ReadBool())
                : throw new MsgPackFormatException("a change of a config entry must have two elements"));
        }

        return changes;
    }
}
