using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Records;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Commands;

/// <summary>Stores a retention rule, or removes it with its versions. For a removal only the prefix matters.</summary>
[Versioned]
[Since(FormatVersion.Release23)]
public sealed partial record KvRetentionCommand(KvRetentionRecord Rule, bool IsDeletion) : ChangeCommand
{
    public override CommandType Type => CommandType.KvRetention;

    internal static KvRetentionCommand Read(ref MsgPackReader reader)
    {
        var command = new KvRetentionCommand(new KvRetentionRecord { Prefix = string.Empty }, IsDeletion: false);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            command = name switch
            {
                _ when name.SequenceEqual("Delete"u8) => command with { IsDeletion = reader.ReadBool() },
                _ when name.SequenceEqual("Rule"u8) => command with { Rule = KvHistoryCodec.ReadRule(ref reader) },
                _ => CatalogCodec.Skip(ref reader, command),
            };
        }

        return command;
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(2);
        writer.Field("Delete"u8, IsDeletion);
        writer.WriteRaw("Rule"u8);
        KvHistoryCodec.Write(writer, Rule);
    }

    internal override CommandResult ApplyTo(StateTransaction transaction) =>
        IsDeletion ? CommandResult.Of(transaction.KvRetentionDelete(Rule.Prefix)) : CommandResult.Of(transaction.KvRetentionSet(Rule));
}

/// <summary>Drops the earlier versions of a key, or of all keys with a prefix. It succeeds if there were any.</summary>
[Versioned]
[Since(FormatVersion.Release23)]
public sealed partial record KvPurgeCommand(string Key, bool IsPrefix, KvStamp? Stamp) : ChangeCommand
{
    public override CommandType Type => CommandType.KvPurge;

    internal static KvPurgeCommand Read(ref MsgPackReader reader)
    {
        var command = new KvPurgeCommand(string.Empty, IsPrefix: false, Stamp: null);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            command = name switch
            {
                _ when name.SequenceEqual("Key"u8) => command with { Key = reader.ReadText() },
                _ when name.SequenceEqual("Recurse"u8) => command with { IsPrefix = reader.ReadBool() },
                _ when name.SequenceEqual("Stamp"u8) => command with { Stamp = KvHistoryCodec.ReadStamp(ref reader) },
                _ => CatalogCodec.Skip(ref reader, command),
            };
        }

        return command;
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(3);
        writer.Field("Key"u8, Key);
        writer.Field("Recurse"u8, IsPrefix);
        writer.Field("Stamp"u8, Stamp);
    }

    internal override CommandResult ApplyTo(StateTransaction transaction)
    {
        transaction.Stamp = Stamp;
        return CommandResult.Of(transaction.KvPurge(Key, IsPrefix));
    }
}

/// <summary>
/// Tells the state what time it is. Keys whose deadline has passed are deleted, versions without a time get this one, and versions that are
/// too old or exceed <see cref="HistoryBytesMax"/> are dropped. It succeeds unless it has used all of its steps, in which case more may be
/// due.
/// </summary>
/// <remarks>The command names no key. So a key that was renewed after the leader had looked is not deleted.</remarks>
/// <param name="StepsMax">How many keys and versions it handles at most.</param>
[Versioned]
[Since(FormatVersion.Release23)]
public sealed partial record KvSweepCommand(DateTimeOffset Time, int StepsMax) : ChangeCommand
{
    /// <summary>Changes no key or version. It marks the format version after a first use whose own command has failed in the log.</summary>
    public static KvSweepCommand Empty { get; } = new(DateTimeOffset.MinValue, StepsMax: 0);

    /// <summary>The limit for the versions of all rules together. It is in the command, because servers may differ in memory.</summary>
    public long HistoryBytesMax { get; init; } = long.MaxValue;

    public override CommandType Type => CommandType.KvSweep;

    internal static KvSweepCommand Read(ref MsgPackReader reader)
    {
        KvSweepCommand command = Empty;
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            command = name switch
            {
                _ when name.SequenceEqual("HistoryBytes"u8) => command with { HistoryBytesMax = reader.ReadInt() },
                _ when name.SequenceEqual("Steps"u8) => command with { StepsMax = reader.ReadInt32() },
                _ when name.SequenceEqual("Time"u8) => command with { Time = KvHistoryCodec.ReadTime(ref reader) },
                _ => CatalogCodec.Skip(ref reader, command),
            };
        }

        return command;
    }

    protected internal override void WriteBody(MsgPackWriter writer)
    {
        writer.WriteMapHeader(3);
        writer.Field("HistoryBytes"u8, HistoryBytesMax);
        writer.Field("Steps"u8, (long)StepsMax);
        writer.Field("Time"u8, Time);
    }

    internal override CommandResult ApplyTo(StateTransaction transaction) =>
        CommandResult.Of(transaction.KvSweep(Time, HistoryBytesMax, StepsMax) < StepsMax);
}
