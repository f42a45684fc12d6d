using System.Buffers;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Acl;
using K8sConsul.State.Joining;
using K8sConsul.State.Limits;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>First byte of a log entry and of a snapshot record: Consul's numbers.</summary>
public enum CommandType : byte
{
    Register = 0,
    Deregister = 1,
    Kv = 2,
    Session = 3,
    Tombstone = 5,
    CoordinateBatch = 6,
    PreparedQuery = 7,
    Txn = 8,
    Autopilot = 9,
    AclBootstrap = 11,

    /// <summary>Snapshots only: an intention of Consul before 1.9.</summary>
    LegacyIntention = 12,

    /// <summary>In snapshots, a root of the mesh CA.</summary>
    ConnectCa = 13,

    AgentCa = 14,
    ConnectCaConfig = 15,

    /// <summary>Snapshots only.</summary>
    Index = 16,

    AclTokenSet = 17,
    AclTokenDelete = 18,
    AclPolicySet = 19,
    AclPolicyDelete = 20,
    ConfigEntry = 22,
    AclRoleSet = 23,
    AclRoleDelete = 24,
    AclBindingRuleSet = 25,
    AclBindingRuleDelete = 26,
    AclAuthMethodSet = 27,
    AclAuthMethodDelete = 28,

    /// <summary>The log only, and ours: Consul restores beside its log.</summary>
    Restore = 200,

    /// <summary>Ours too. Consul's records of the same things have another form.</summary>
    Peering = 201,

    /// <inheritdoc cref="Peering"/>
    ExportedServices = 202,

    /// <summary>
    /// This member and the next two are not commands. Servers up to release 2.0 list them to state their <see cref="FormatVersion"/>.
    /// </summary>
    TemplatedPolicies = 203,

    Version2Fields = 204,
    MeshRecords = 205,

    [Since(FormatVersion.Release23)]
    KvRetention = 206,

    /// <summary>The log only.</summary>
    [Since(FormatVersion.Release23)]
    KvPurge = 207,

    /// <summary>The log only.</summary>
    [Since(FormatVersion.Release23)]
    KvSweep = 208,

    /// <summary>Snapshots only.</summary>
    [Since(FormatVersion.Release23)]
    KvVersion = 209,

    /// <summary>Snapshots only.</summary>
    [Since(FormatVersion.Release23)]
    KvDeadline = 210,

    /// <summary>The log only.</summary>
    [Since(FormatVersion.Release24)]
    RaiseFormat = 211,

    /// <summary>The log only.</summary>
    [Since(FormatVersion.Release24)]
    Migration = 212,

    [Since(FormatVersion.Release25)]
    JoinToken = 213,

    [Since(FormatVersion.Release25)]
    Enrolment = 214,

    /// <summary>The log only.</summary>
    [Since(FormatVersion.Release25)]
    JoinDelete = 215,
}

/// <summary>
/// A change to the state, as it stands in the log. Everything that needs a clock, randomness or a second look (IDs, lock
/// delay, validation) was settled by the leader before, so that every replica applies it alike.
/// </summary>
public abstract record StateCommand : IVersioned
{
    /// <summary>
    /// This byte and a version's number precede a command that release 2.0 cannot read. A server that is too old then stops at the entry,
    /// instead of skipping the fields that it does not know. No <see cref="CommandType"/> may have this value.
    /// </summary>
    internal const byte VersionPrefix = 255;

    public abstract CommandType Type { get; }

    public abstract FormatVersion RequiredVersion();

    /// <summary>The log entry: a version prefix if the command needs one, the type byte, and a MessagePack map.</summary>
    public byte[] Encode()
    {
        var buffer = new ArrayBufferWriter<byte>(SizeHint);
        FormatVersion version = RequiredVersion();
        if (version > FormatVersions.Unstated)
        {
            buffer.Write([VersionPrefix]);
            new MsgPackWriter(buffer).WriteInt((int)version);
        }

        return Encode(buffer);
    }

    /// <summary>Encodes the command for a reader that does not store it, and may skip the fields that it does not know.</summary>
    public byte[] EncodeWithoutVersion() => Encode(new ArrayBufferWriter<byte>(SizeHint));

    /// <exception cref="MsgPackFormatException">The entry is damaged, or needs a newer release.</exception>
    public static StateCommand Decode(ReadOnlySpan<byte> entry, ReadBounds bounds = ReadBounds.Current)
    {
        if (entry is [VersionPrefix, ..])
        {
            var prefix = new MsgPackReader(entry[1..]);
            RequireReadable("the log entry", prefix.ReadInt());
            entry = prefix.Remaining;
        }

        if (entry.IsEmpty)
        {
            throw new MsgPackFormatException("an empty log entry holds no command");
        }

        var reader = new MsgPackReader(entry[1..]) { HasNarrowBounds = bounds == ReadBounds.Release23 };
        StateCommand command = (CommandType)entry[0] switch
        {
            CommandType.Register => RegisterCommand.Read(ref reader),
            CommandType.Deregister => DeregisterCommand.Read(ref reader),
            CommandType.Kv => KvCommand.Read(ref reader),
            CommandType.Session => SessionCommand.Read(ref reader),
            CommandType.Tombstone => TombstoneCommand.Read(ref reader),
            CommandType.CoordinateBatch => CoordinateCommand.Read(ref reader),
            CommandType.PreparedQuery => PreparedQueryCommand.Read(ref reader),
            CommandType.Txn => TxnCommand.ReadBody(ref reader),
            CommandType.Autopilot => AutopilotCommand.Read(ref reader),
            CommandType.AclBootstrap => AclBootstrapCommand.Read(ref reader),
            CommandType.AgentCa or CommandType.ConnectCa or CommandType.ConnectCaConfig =>
                CaTables.ReadCommand((CommandType)entry[0], ref reader),
            CommandType.ConfigEntry => ConfigEntryCommand.Read(ref reader),
            CommandType.Restore => RestoreCommand.Read(ref reader),
            CommandType.Peering => PeeringCommand.Read(ref reader),
            CommandType.ExportedServices => ExportedServicesCommand.Read(ref reader),
            CommandType.KvRetention => KvRetentionCommand.Read(ref reader),
            CommandType.KvPurge => KvPurgeCommand.Read(ref reader),
            CommandType.KvSweep => KvSweepCommand.Read(ref reader),
            CommandType.RaiseFormat => RaiseFormatCommand.Read(ref reader),
            CommandType.Migration => MigrationCommand.Read(ref reader),
            CommandType.JoinToken => JoinTokenCommand.Read(ref reader),
            CommandType.Enrolment => EnrolCommand.Read(ref reader),
            CommandType.JoinDelete => JoinDeleteCommand.Read(ref reader),
            CommandType type when AclKind.Of(type) is { } kind => kind.ReadCommand(type, ref reader),
            _ => throw new MsgPackFormatException($"command type {entry[0]} is unknown to this version"),
        };
        return reader.AtEnd ? command : throw new MsgPackFormatException($"{reader.Remaining.Length} bytes follow a command");
    }

    /// <exception cref="MsgPackFormatException">This release cannot read the version.</exception>
    internal static void RequireReadable(string subject, long version)
    {
        if (version > (long)FormatVersions.Current)
        {
            string current = FormatVersions.Current.ToNumber();
            throw new MsgPackFormatException($"{subject} has format version {version}, but this release reads only up to {current}");
        }
    }

    /// <summary>A guess at the encoded size, to spare growing the buffer.</summary>
    protected virtual int SizeHint => 256;

    protected internal abstract void WriteBody(MsgPackWriter writer);

    private byte[] Encode(ArrayBufferWriter<byte> buffer)
    {
        buffer.Write([(byte)Type]);
        WriteBody(new MsgPackWriter(buffer));
        return buffer.WrittenSpan.ToArray();
    }
}

/// <summary>A command that changes some of the records. Only a restore does not: it replaces them all.</summary>
public abstract record ChangeCommand : StateCommand
{
    /// <summary>
    /// Whether every server can decode the command whatever it holds, and its work and memory on this state follow its own size. The leader
    /// proposes such a command without a <see cref="Rehearsal"/>.
    /// </summary>
    public virtual bool IsBoundedBySize(StateSnapshot state) => false;

    /// <summary>
    /// Whether the command needs the tables as they were before it: because it may be refused when it has changed something already, or
    /// because it changes instances. All others share a transaction, and with it the copies of the nodes that lead to what they change.
    /// </summary>
    internal virtual bool HasOwnTransaction => false;

    internal abstract CommandResult ApplyTo(StateTransaction transaction);
}
