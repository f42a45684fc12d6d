using System.Buffers.Binary;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;

namespace K8sConsul.State.Acl;

/// <summary>The records of the access control system with the field names of Consul's own snapshot records.</summary>
internal static class AclCodec
{
    /// <summary>Go's binary form of a time: version, seconds since the year 1, nanoseconds, minutes east of UTC (-1 for UTC itself).</summary>
    private const int TimeBytes = 15;

    private const byte TimeVersion = 1;

    public static void Write(MsgPackWriter writer, TokenRecord token)
    {
        bool hasRules = token.LegacyRules.Length > 0;
        bool hasSubject = token.Subject.Length > 0;
        writer.WriteMapHeader(16 + (hasRules ? 1 : 0) + (hasSubject ? 1 : 0) + LaterGrants(token));
        writer.Field("AccessorID"u8, token.AccessorId);
        writer.Field("AuthMethod"u8, token.AuthMethod);
        writer.Field("CreateIndex"u8, token.CreateIndex);
        writer.WriteRaw("CreateTime"u8);
        WriteTime(writer, token.CreateTime);
        writer.Field("Description"u8, token.Description);
        writer.Field("ExpirationTTL"u8, 0L);
        writer.WriteRaw("ExpirationTime"u8);
        if (token.ExpirationTime is { } end)
        {
            WriteTime(writer, end);
        }
        else
        {
            writer.WriteNil();
        }

        writer.WriteRaw("Hash"u8);
        writer.WriteRaw(token.Hash);
        writer.Field("Local"u8, token.Local);
        writer.Field("ModifyIndex"u8, token.ModifyIndex);
        WriteGrants(writer, token);
        WriteLinks(writer, "Roles"u8, token.Roles);
        if (hasRules)
        {
            writer.Field("Rules"u8, token.LegacyRules);
        }

        writer.Field("SecretID"u8, token.SecretId);
        if (hasSubject)
        {
            writer.Field("Subject"u8, token.Subject);
        }

        writer.Field("Type"u8, token.LegacyType);
    }

    public static TokenRecord ReadToken(ref MsgPackReader reader)
    {
        var token = new TokenRecord { AccessorId = string.Empty, SecretId = string.Empty };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            token = name switch
            {
                _ when name.SequenceEqual("AccessorID"u8) => token with { AccessorId = reader.ReadText() },
                _ when name.SequenceEqual("AuthMethod"u8) => token with { AuthMethod = reader.ReadText() },
                _ when name.SequenceEqual("CreateTime"u8) => token with { CreateTime = ReadTime(ref reader) ?? default },
                _ when name.SequenceEqual("ExpirationTime"u8) => token with { ExpirationTime = ReadTime(ref reader) },
                _ when name.SequenceEqual("Local"u8) => token with { Local = reader.ReadBool() },
                _ when name.SequenceEqual("Roles"u8) => token with { Roles = ReadLinks(ref reader) },
                _ when name.SequenceEqual("Rules"u8) => token with { LegacyRules = reader.ReadText() },
                _ when name.SequenceEqual("SecretID"u8) => token with { SecretId = reader.ReadText() },
                _ when name.SequenceEqual("Subject"u8) => token with { Subject = reader.ReadText() },
                _ when name.SequenceEqual("Type"u8) => token with { LegacyType = reader.ReadText() },
                _ => ReadGrant(ref reader, name, token),
            };
        }

        return token;
    }

    public static void Write(MsgPackWriter writer, PolicyRecord policy)
    {
        writer.WriteMapHeader(9);
        writer.Field("CreateIndex"u8, policy.CreateIndex);
        WriteNullable(writer, "Datacenters"u8, policy.Datacenters);
        writer.Field("Description"u8, policy.Description);
        writer.WriteRaw("Hash"u8);
        writer.WriteRaw(policy.Hash);
        writer.Field("ID"u8, policy.Id);
        writer.Field("ModifyIndex"u8, policy.ModifyIndex);
        writer.Field("Name"u8, policy.Name);
        writer.Field("Rules"u8, policy.Rules);
        writer.Field("Syntax"u8, 0L);
    }

    public static PolicyRecord ReadPolicy(ref MsgPackReader reader)
    {
        var policy = new PolicyRecord { Id = string.Empty, Name = string.Empty };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            policy = name switch
            {
                _ when name.SequenceEqual("CreateIndex"u8) => policy with { CreateIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Datacenters"u8) => policy with { Datacenters = ReadNullable(ref reader) },
                _ when name.SequenceEqual("Description"u8) => policy with { Description = reader.ReadText() },
                _ when name.SequenceEqual("Hash"u8) => policy with { Hash = reader.ReadBytes() ?? [] },
                _ when name.SequenceEqual("ID"u8) => policy with { Id = reader.ReadText() },
                _ when name.SequenceEqual("ModifyIndex"u8) => policy with { ModifyIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Name"u8) => policy with { Name = reader.ReadText() },
                _ when name.SequenceEqual("Rules"u8) => policy with { Rules = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, policy),
            };
        }

        return policy;
    }

    public static void Write(MsgPackWriter writer, RoleRecord role)
    {
        writer.WriteMapHeader(9 + LaterGrants(role));
        writer.Field("CreateIndex"u8, role.CreateIndex);
        writer.Field("Description"u8, role.Description);
        writer.WriteRaw("Hash"u8);
        writer.WriteRaw(role.Hash);
        writer.Field("ID"u8, role.Id);
        writer.Field("ModifyIndex"u8, role.ModifyIndex);
        writer.Field("Name"u8, role.Name);
        WriteGrants(writer, role);
    }

    public static RoleRecord ReadRole(ref MsgPackReader reader)
    {
        var role = new RoleRecord { Id = string.Empty, Name = string.Empty };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            role = name switch
            {
                _ when name.SequenceEqual("ID"u8) => role with { Id = reader.ReadText() },
                _ when name.SequenceEqual("Name"u8) => role with { Name = reader.ReadText() },
                _ => ReadGrant(ref reader, name, role),
            };
        }

        return role;
    }

    public static void Write(MsgPackWriter writer, AuthMethodRecord method)
    {
        bool hasNameFormat = method.TokenNameFormat.Length > 0;
        writer.WriteMapHeader(hasNameFormat ? 10 : 9);
        writer.WriteRaw("Config"u8);
        OpaqueJson.Write(writer, method.ConfigJson);
        writer.Field("CreateIndex"u8, method.CreateIndex);
        writer.Field("Description"u8, method.Description);
        writer.Field("DisplayName"u8, method.DisplayName);
        writer.Field("MaxTokenTTL"u8, method.MaxTokenTtl);
        writer.Field("ModifyIndex"u8, method.ModifyIndex);
        writer.Field("Name"u8, method.Name);
        writer.Field("TokenLocality"u8, method.TokenLocality);
        if (hasNameFormat)
        {
            writer.Field("TokenNameFormat"u8, method.TokenNameFormat);
        }

        writer.Field("Type"u8, method.Type);
    }

    public static AuthMethodRecord ReadAuthMethod(ref MsgPackReader reader)
    {
        var method = new AuthMethodRecord { Name = string.Empty };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            method = name switch
            {
                _ when name.SequenceEqual("Config"u8) => method with { ConfigJson = OpaqueJson.Read(ref reader) },
                _ when name.SequenceEqual("CreateIndex"u8) => method with { CreateIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Description"u8) => method with { Description = reader.ReadText() },
                _ when name.SequenceEqual("DisplayName"u8) => method with { DisplayName = reader.ReadText() },
                _ when name.SequenceEqual("MaxTokenTTL"u8) => method with { MaxTokenTtl = reader.ReadDuration() },
                _ when name.SequenceEqual("ModifyIndex"u8) => method with { ModifyIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Name"u8) => method with { Name = reader.ReadText() },
                _ when name.SequenceEqual("TokenLocality"u8) => method with { TokenLocality = reader.ReadText() },
                _ when name.SequenceEqual("TokenNameFormat"u8) => method with { TokenNameFormat = reader.ReadText() },
                _ when name.SequenceEqual("Type"u8) => method with { Type = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, method),
            };
        }

        return method;
    }

    public static void Write(MsgPackWriter writer, BindingRuleRecord rule)
    {
        bool hasVariable = rule.BindVariable.Length > 0;
        writer.WriteMapHeader(hasVariable ? 9 : 8);
        writer.Field("AuthMethod"u8, rule.AuthMethod);
        writer.Field("BindName"u8, rule.BindName);
        writer.Field("BindType"u8, rule.BindType);
        if (hasVariable)
        {
            WriteVariables(writer, "BindVars"u8, rule.BindVariable);
        }

        writer.Field("CreateIndex"u8, rule.CreateIndex);
        writer.Field("Description"u8, rule.Description);
        writer.Field("ID"u8, rule.Id);
        writer.Field("ModifyIndex"u8, rule.ModifyIndex);
        writer.Field("Selector"u8, rule.Selector);
    }

    public static BindingRuleRecord ReadBindingRule(ref MsgPackReader reader)
    {
        var rule = new BindingRuleRecord { Id = string.Empty };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            rule = name switch
            {
                _ when name.SequenceEqual("AuthMethod"u8) => rule with { AuthMethod = reader.ReadText() },
                _ when name.SequenceEqual("BindName"u8) => rule with { BindName = reader.ReadText() },
                _ when name.SequenceEqual("BindType"u8) => rule with { BindType = reader.ReadText() },
                _ when name.SequenceEqual("BindVars"u8) => rule with { BindVariable = ReadVariables(ref reader) },
                _ when name.SequenceEqual("CreateIndex"u8) => rule with { CreateIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Description"u8) => rule with { Description = reader.ReadText() },
                _ when name.SequenceEqual("ID"u8) => rule with { Id = reader.ReadText() },
                _ when name.SequenceEqual("ModifyIndex"u8) => rule with { ModifyIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Selector"u8) => rule with { Selector = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, rule),
            };
        }

        return rule;
    }

    /// <summary>Fields that a record has only when they are not empty, so that older releases read all others.</summary>
    private static int LaterGrants(GrantRecord grant) => grant.TemplatedPolicies.Count > 0 ? 1 : 0;

    /// <summary>The lists that tokens and roles share.</summary>
    private static void WriteGrants(MsgPackWriter writer, GrantRecord grant)
    {
        WriteList(writer, "NodeIdentities"u8, grant.NodeIdentities, static (w, identity) =>
        {
            w.WriteMapHeader(2);
            w.Field("Datacenter"u8, identity.Datacenter);
            w.Field("NodeName"u8, identity.NodeName);
        });
        WriteLinks(writer, "Policies"u8, grant.Policies);
        WriteList(writer, "ServiceIdentities"u8, grant.ServiceIdentities, static (w, identity) =>
        {
            w.WriteMapHeader(2);
            WriteNullable(w, "Datacenters"u8, identity.Datacenters);
            w.Field("ServiceName"u8, identity.ServiceName);
        });
        if (grant.TemplatedPolicies.Count > 0)
        {
            WriteList(writer, "TemplatedPolicies"u8, grant.TemplatedPolicies, static (w, policy) =>
            {
                w.WriteMapHeader(3);
                WriteNullable(w, "Datacenters"u8, policy.Datacenters);
                w.Field("TemplateName"u8, policy.TemplateName);
                WriteVariables(w, "TemplateVariables"u8, policy.Variable);
            });
        }
    }

    private static T ReadGrant<T>(ref MsgPackReader reader, ReadOnlySpan<byte> name, T grant)
        where T : GrantRecord => name switch
        {
            _ when name.SequenceEqual("CreateIndex"u8) => grant with { CreateIndex = reader.ReadUInt() },
            _ when name.SequenceEqual("Description"u8) => grant with { Description = reader.ReadText() },
            _ when name.SequenceEqual("Hash"u8) => grant with { Hash = reader.ReadBytes() ?? [] },
            _ when name.SequenceEqual("ModifyIndex"u8) => grant with { ModifyIndex = reader.ReadUInt() },
            _ when name.SequenceEqual("NodeIdentities"u8) => grant with { NodeIdentities = ReadList(ref reader, ReadNodeIdentity) },
            _ when name.SequenceEqual("Policies"u8) => grant with { Policies = ReadLinks(ref reader) },
            _ when name.SequenceEqual("ServiceIdentities"u8) => grant with { ServiceIdentities = ReadList(ref reader, ReadServiceIdentity) },
            _ when name.SequenceEqual("TemplatedPolicies"u8) => grant with { TemplatedPolicies = ReadList(ref reader, ReadTemplatedPolicy) },
            _ => CatalogCodec.Skip(ref reader, grant),
        };

    private static NodeIdentity ReadNodeIdentity(ref MsgPackReader reader)
    {
        var identity = new NodeIdentity(string.Empty, string.Empty);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            identity = name switch
            {
                _ when name.SequenceEqual("Datacenter"u8) => identity with { Datacenter = reader.ReadText() },
                _ when name.SequenceEqual("NodeName"u8) => identity with { NodeName = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, identity),
            };
        }

        return identity;
    }

    private static ServiceIdentity ReadServiceIdentity(ref MsgPackReader reader)
    {
        var identity = new ServiceIdentity(string.Empty, []);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            identity = name switch
            {
                _ when name.SequenceEqual("Datacenters"u8) => identity with { Datacenters = ReadNullable(ref reader) },
                _ when name.SequenceEqual("ServiceName"u8) => identity with { ServiceName = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, identity),
            };
        }

        return identity;
    }

    private static TemplatedPolicy ReadTemplatedPolicy(ref MsgPackReader reader)
    {
        var policy = new TemplatedPolicy(string.Empty, string.Empty, []);
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            policy = name switch
            {
                _ when name.SequenceEqual("Datacenters"u8) => policy with { Datacenters = ReadNullable(ref reader) },
                _ when name.SequenceEqual("TemplateName"u8) => policy with { TemplateName = reader.ReadText() },
                _ when name.SequenceEqual("TemplateVariables"u8) => policy with { Variable = ReadVariables(ref reader) },
                _ => CatalogCodec.Skip(ref reader, policy),
            };
        }

        return policy;
    }

    /// <summary>A map with the only variable that templates have; nil without it.</summary>
    private static void WriteVariables(MsgPackWriter writer, ReadOnlySpan<byte> name, string variable)
    {
        writer.WriteRaw(name);
        if (variable.Length == 0)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteMapHeader(1);
        writer.Field("Name"u8, variable);
    }

    private static string ReadVariables(ref MsgPackReader reader)
    {
        string variable = string.Empty;
        if (reader.TryReadNil())
        {
            return variable;
        }

        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            // Consul's own schema of the variables has it in lower case.
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            variable = name.SequenceEqual("Name"u8) || name.SequenceEqual("name"u8) ? reader.ReadText() : CatalogCodec.Skip(ref reader, variable);
        }

        return variable;
    }

    private static void WriteLinks(MsgPackWriter writer, ReadOnlySpan<byte> name, IReadOnlyList<AclLink> links) =>
        WriteList(writer, name, links, static (w, link) =>
        {
            w.WriteMapHeader(2);
            w.Field("ID"u8, link.Id);
            w.Field("Name"u8, link.Name);
        });

    private static IReadOnlyList<AclLink> ReadLinks(ref MsgPackReader reader) => ReadList(ref reader, static (ref MsgPackReader r) =>
    {
        var link = new AclLink(string.Empty, string.Empty);
        for (int left = r.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = r.ReadTextBytes();
            link = name switch
            {
                _ when name.SequenceEqual("ID"u8) => link with { Id = r.ReadText() },
                _ when name.SequenceEqual("Name"u8) => link with { Name = r.ReadText() },
                _ => CatalogCodec.Skip(ref r, link),
            };
        }

        return link;
    });

    private delegate void Writing<T>(MsgPackWriter writer, T item);

    private delegate T Reading<T>(ref MsgPackReader reader);

    /// <summary>An empty list is nil, as in Consul's own records.</summary>
    private static void WriteList<T>(MsgPackWriter writer, ReadOnlySpan<byte> name, IReadOnlyList<T> items, Writing<T> write)
    {
        writer.WriteRaw(name);
        if (items.Count == 0)
        {
            writer.WriteNil();
            return;
        }

        writer.WriteListHeader(items.Count);
        foreach (T item in items)
        {
            write(writer, item);
        }
    }

    private static T[] ReadList<T>(ref MsgPackReader reader, Reading<T> read)
    {
        if (reader.TryReadNil())
        {
            return [];
        }

        var items = new T[reader.ReadBoundedList()];
        for (int i = 0; i < items.Length; i++)
        {
            items[i] = read(ref reader);
        }

        return items;
    }

    private static void WriteNullable(MsgPackWriter writer, ReadOnlySpan<byte> name, IReadOnlyList<string> texts) =>
        WriteList(writer, name, texts, static (w, text) => w.WriteText(text));

    private static string[] ReadNullable(ref MsgPackReader reader) => ReadList(ref reader, static (ref MsgPackReader r) => r.ReadText());

    internal static void WriteTime(MsgPackWriter writer, DateTimeOffset time)
    {
        Span<byte> bytes = stackalloc byte[TimeBytes];
        long ticks = time.UtcTicks;
        bytes[0] = TimeVersion;
        BinaryPrimitives.WriteInt64BigEndian(bytes[1..], ticks / TimeSpan.TicksPerSecond);
        BinaryPrimitives.WriteInt32BigEndian(bytes[9..], (int)(ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick));
        BinaryPrimitives.WriteInt16BigEndian(bytes[13..], -1);
        writer.WriteRaw(bytes);
    }

    internal static DateTimeOffset? ReadTime(ref MsgPackReader reader)
    {
        if (reader.TryReadNil())
        {
            return null;
        }

        ReadOnlySpan<byte> bytes = reader.ReadBytesSpan();
        if (bytes.Length < TimeBytes || bytes[0] != TimeVersion)
        {
            throw new MsgPackFormatException("a time has an unknown form");
        }

        long seconds = BinaryPrimitives.ReadInt64BigEndian(bytes[1..]);
        int nanoseconds = BinaryPrimitives.ReadInt32BigEndian(bytes[9..]);
        return seconds is >= 0 and < long.MaxValue / TimeSpan.TicksPerSecond
            && (seconds * TimeSpan.TicksPerSecond) + (nanoseconds / TimeSpan.NanosecondsPerTick) is var ticks and >= 0
            && ticks <= DateTime.MaxValue.Ticks
            ? new DateTimeOffset(ticks, TimeSpan.Zero)
            : throw new MsgPackFormatException("a time is out of range");
    }
}
