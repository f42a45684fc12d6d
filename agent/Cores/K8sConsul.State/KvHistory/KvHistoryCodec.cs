using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Acl;
using K8sConsul.State.Records;

namespace K8sConsul.State.Codec;

/// <summary>Retention rules, versions and deadlines of keys. Consul has no such records.</summary>
internal static class KvHistoryCodec
{
    public static void Write(MsgPackWriter writer, KvRetentionRecord rule)
    {
        writer.WriteMapHeader(8);
        writer.Field("CompleteFrom"u8, rule.CompleteFrom);
        writer.Field("CreateIndex"u8, rule.CreateIndex);
        writer.Field("Description"u8, rule.Description);
        writer.Field("MaxAge"u8, rule.MaxAge);
        writer.Field("MaxBytes"u8, (long)rule.MaxBytes);
        writer.Field("ModifyIndex"u8, rule.ModifyIndex);
        writer.Field("Prefix"u8, rule.Prefix);
        writer.Field("Versions"u8, (long)rule.Versions);
    }

    public static KvRetentionRecord ReadRule(ref MsgPackReader reader)
    {
        var rule = new KvRetentionRecord { Prefix = string.Empty };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            rule = name switch
            {
                _ when name.SequenceEqual("CompleteFrom"u8) => rule with { CompleteFrom = reader.ReadUInt() },
                _ when name.SequenceEqual("CreateIndex"u8) => rule with { CreateIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Description"u8) => rule with { Description = reader.ReadText() },
                _ when name.SequenceEqual("MaxAge"u8) => rule with { MaxAge = reader.ReadDuration() },
                _ when name.SequenceEqual("MaxBytes"u8) => rule with { MaxBytes = reader.ReadInt32() },
                _ when name.SequenceEqual("ModifyIndex"u8) => rule with { ModifyIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Prefix"u8) => rule with { Prefix = reader.ReadText() },
                _ when name.SequenceEqual("Versions"u8) => rule with { Versions = reader.ReadInt32() },
                _ => CatalogCodec.Skip(ref reader, rule),
            };
        }

        return rule;
    }

    public static void Write(MsgPackWriter writer, KvVersionRecord version)
    {
        writer.WriteMapHeader(11);
        writer.Field("Cause"u8, version.Cause);
        writer.Field("Flags"u8, version.Flags);
        writer.Field("Index"u8, version.Index);
        writer.Field("Key"u8, version.Key);
        writer.Field("Number"u8, version.Number);
        writer.Field("Operation"u8, version.Operation);
        writer.Field("ReplacedIndex"u8, version.ReplacedIndex);
        writer.Field("Rule"u8, version.Rule);
        writer.Field("Stamp"u8, version.Stamp);
        writer.Field("TTL"u8, version.Ttl);
        writer.WriteRaw("Value"u8);
        writer.WriteRaw(version.Value);
    }

    public static KvVersionRecord ReadVersion(ref MsgPackReader reader)
    {
        var version = new KvVersionRecord { Key = string.Empty };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            version = name switch
            {
                _ when name.SequenceEqual("Cause"u8) => version with { Cause = ReadOneOf(ref reader, KvCauses.All) },
                _ when name.SequenceEqual("Flags"u8) => version with { Flags = reader.ReadUInt() },
                _ when name.SequenceEqual("Index"u8) => version with { Index = reader.ReadUInt() },
                _ when name.SequenceEqual("Key"u8) => version with { Key = reader.ReadText() },
                _ when name.SequenceEqual("Number"u8) => version with { Number = reader.ReadUInt() },
                _ when name.SequenceEqual("Operation"u8) => version with { Operation = ReadOneOf(ref reader, KvOperations.All) },
                _ when name.SequenceEqual("ReplacedIndex"u8) => version with { ReplacedIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Rule"u8) => version with { Rule = reader.ReadText() },
                _ when name.SequenceEqual("Stamp"u8) => version with { Stamp = ReadStamp(ref reader) },
                _ when name.SequenceEqual("TTL"u8) => version with { Ttl = reader.ReadDuration() },
                _ when name.SequenceEqual("Value"u8) => version with { Value = reader.ReadBytes() ?? [] },
                _ => CatalogCodec.Skip(ref reader, version),
            };
        }

        return version;
    }

    public static void Write(MsgPackWriter writer, KvDeadlineRecord deadline)
    {
        writer.WriteMapHeader(2);
        writer.WriteRaw("Expiry"u8);
        Write(writer, deadline.Expiry);
        writer.Field("Key"u8, deadline.Key);
    }

    public static KvDeadlineRecord ReadDeadline(ref MsgPackReader reader)
    {
        var deadline = new KvDeadlineRecord(string.Empty, new KvExpiry(TimeSpan.Zero, DateTimeOffset.MinValue));
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            deadline = name switch
            {
                _ when name.SequenceEqual("Expiry"u8) => deadline with { Expiry = ReadExpiry(ref reader) },
                _ when name.SequenceEqual("Key"u8) => deadline with { Key = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, deadline),
            };
        }

        return deadline;
    }

    public static void Write(MsgPackWriter writer, KvExpiry expiry)
    {
        writer.WriteMapHeader(2);
        writer.Field("Deadline"u8, expiry.Deadline);
        writer.Field("TTL"u8, expiry.Ttl);
    }

    public static KvExpiry ReadExpiry(ref MsgPackReader reader)
    {
        var expiry = new KvExpiry(TimeSpan.Zero, DateTimeOffset.MinValue);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            expiry = name switch
            {
                _ when name.SequenceEqual("Deadline"u8) => expiry with { Deadline = ReadTime(ref reader) },
                _ when name.SequenceEqual("TTL"u8) => expiry with { Ttl = reader.ReadDuration() },
                _ => CatalogCodec.Skip(ref reader, expiry),
            };
        }

        return expiry;
    }

    public static void Field(this MsgPackWriter writer, ReadOnlySpan<byte> name, KvStamp? stamp)
    {
        writer.WriteRaw(name);
        if (stamp is null)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteMapHeader(stamp.Author is null ? 1 : 2);
        if (stamp.Author is { } author)
        {
            writer.WriteRaw("Author"u8);
            Write(writer, author);
        }

        writer.Field("Time"u8, stamp.Time);
    }

    public static KvStamp? ReadStamp(ref MsgPackReader reader)
    {
        if (reader.TryReadNil())
        {
            return null;
        }

        var stamp = new KvStamp(DateTimeOffset.MinValue, Author: null);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            stamp = name switch
            {
                _ when name.SequenceEqual("Author"u8) => stamp with { Author = ReadAuthor(ref reader) },
                _ when name.SequenceEqual("Time"u8) => stamp with { Time = ReadTime(ref reader) },
                _ => CatalogCodec.Skip(ref reader, stamp),
            };
        }

        return stamp;
    }

    public static void Field(this MsgPackWriter writer, ReadOnlySpan<byte> name, DateTimeOffset time)
    {
        writer.WriteRaw(name);
        AclCodec.WriteTime(writer, time);
    }

    public static DateTimeOffset ReadTime(ref MsgPackReader reader) =>
        AclCodec.ReadTime(ref reader) ?? throw new MsgPackFormatException("a time is missing");

    private static void Write(MsgPackWriter writer, KvAuthor author)
    {
        writer.WriteMapHeader(6);
        writer.Field("AccessorID"u8, author.AccessorId);
        writer.Field("Address"u8, author.Address);
        writer.Field("AuthMethod"u8, author.AuthMethod);
        writer.Field("Description"u8, author.Description);
        writer.Field("Node"u8, author.Node);
        writer.Field("Subject"u8, author.Subject);
    }

    private static KvAuthor ReadAuthor(ref MsgPackReader reader)
    {
        var author = new KvAuthor();
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            author = name switch
            {
                _ when name.SequenceEqual("AccessorID"u8) => author with { AccessorId = reader.ReadText() },
                _ when name.SequenceEqual("Address"u8) => author with { Address = reader.ReadText() },
                _ when name.SequenceEqual("AuthMethod"u8) => author with { AuthMethod = reader.ReadText() },
                _ when name.SequenceEqual("Description"u8) => author with { Description = reader.ReadText() },
                _ when name.SequenceEqual("Node"u8) => author with { Node = reader.ReadText() },
                _ when name.SequenceEqual("Subject"u8) => author with { Subject = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, author),
            };
        }

        return author;
    }

    /// <returns>The declared instance of the text, so that versions share it.</returns>
    private static string ReadOneOf(ref MsgPackReader reader, ValueSet values) => values.IndexOf(reader.ReadText()) is >= 0 and var at
        ? values.Names[at]
        : throw new MsgPackFormatException("a version of a key has an unknown operation or cause");
}
