using K8sConsul.MessagePack;
using K8sConsul.State.Acl;
using K8sConsul.State.Records;

namespace K8sConsul.State.Codec;

/// <summary>The CA's roots and configuration with the field names of Consul's snapshot records.</summary>
public static class CaCodec
{
    public static void Write(MsgPackWriter writer, CaRootRecord root)
    {
        writer.WriteMapHeader(16);
        writer.Field("Active"u8, root.Active);
        writer.Field("CreateIndex"u8, root.CreateIndex);
        writer.Field("ExternalTrustDomain"u8, root.ExternalTrustDomain);
        writer.Field("ID"u8, root.Id);
        writer.Field("IntermediateCerts"u8, root.IntermediateCerts);
        writer.Field("ModifyIndex"u8, root.ModifyIndex);
        writer.Field("Name"u8, root.Name);
        WriteTime(writer, "NotAfter"u8, root.NotAfter);
        WriteTime(writer, "NotBefore"u8, root.NotBefore);
        writer.Field("PrivateKeyBits"u8, root.PrivateKeyBits);
        writer.Field("PrivateKeyType"u8, root.PrivateKeyType);
        writer.Field("RootCert"u8, root.RootCert);
        WriteTime(writer, "RotatedOutAt"u8, root.RotatedOutAt);
        writer.Field("SerialNumber"u8, root.SerialNumber);
        writer.Field("SigningKeyID"u8, root.SigningKeyId);
        WriteTime(writer, "TrustedUntil"u8, root.TrustedUntil);
    }

    public static CaRootRecord ReadRoot(ref MsgPackReader reader)
    {
        var root = new CaRootRecord();
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            root = reader.ReadText() switch
            {
                "Active" => root with { Active = reader.ReadBool() },
                "CreateIndex" => root with { CreateIndex = reader.ReadUInt() },
                "ExternalTrustDomain" => root with { ExternalTrustDomain = reader.ReadText() },
                "ID" => root with { Id = reader.ReadText() },
                "IntermediateCerts" => root with { IntermediateCerts = reader.ReadTexts() },
                "ModifyIndex" => root with { ModifyIndex = reader.ReadUInt() },
                "Name" => root with { Name = reader.ReadText() },
                "NotAfter" => root with { NotAfter = AclCodec.ReadTime(ref reader) ?? default },
                "NotBefore" => root with { NotBefore = AclCodec.ReadTime(ref reader) ?? default },
                "PrivateKeyBits" => root with { PrivateKeyBits = reader.ReadInt32() },
                "PrivateKeyType" => root with { PrivateKeyType = reader.ReadText() },
                "RootCert" => root with { RootCert = reader.ReadText() },
                "RotatedOutAt" => root with { RotatedOutAt = AclCodec.ReadTime(ref reader) ?? default },
                "SerialNumber" => root with { SerialNumber = reader.ReadUInt() },
                "SigningKeyID" => root with { SigningKeyId = reader.ReadText() },
                "TrustedUntil" => root with { TrustedUntil = AclCodec.ReadTime(ref reader) ?? default },
                _ => CatalogCodec.Skip(ref reader, root),
            };
        }

        return root;
    }

    public static void Write(MsgPackWriter writer, CaConfigurationRecord config)
    {
        writer.WriteMapHeader(7);
        writer.Field("ClusterID"u8, config.ClusterId);
        writer.WriteRaw("Config"u8);
        OpaqueJson.Write(writer, config.Config);
        writer.Field("CreateIndex"u8, config.CreateIndex);
        writer.Field("ForceWithoutCrossSigning"u8, config.ForceWithoutCrossSigning);
        writer.Field("ModifyIndex"u8, config.ModifyIndex);
        writer.Field("Provider"u8, config.Provider);
        writer.Field("State"u8, config.State);
    }

    public static CaConfigurationRecord ReadConfiguration(ref MsgPackReader reader)
    {
        var config = new CaConfigurationRecord();
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            config = reader.ReadText() switch
            {
                "ClusterID" => config with { ClusterId = reader.ReadText() },
                "Config" => config with { Config = OpaqueJson.Read(ref reader) },
                "CreateIndex" => config with { CreateIndex = reader.ReadUInt() },
                "ForceWithoutCrossSigning" => config with { ForceWithoutCrossSigning = reader.ReadBool() },
                "ModifyIndex" => config with { ModifyIndex = reader.ReadUInt() },
                "Provider" => config with { Provider = reader.ReadText() },
                "State" => config with { State = reader.ReadTextMap() },
                _ => CatalogCodec.Skip(ref reader, config),
            };
        }

        return config;
    }

    public static void WriteRoots(MsgPackWriter writer, IReadOnlyList<CaRootRecord> roots)
    {
        writer.WriteListHeader(roots.Count);
        foreach (CaRootRecord root in roots)
        {
            Write(writer, root);
        }
    }

    public static IReadOnlyList<CaRootRecord> ReadRoots(ref MsgPackReader reader)
    {
        var roots = new CaRootRecord[reader.ReadBoundedList()];
        for (int i = 0; i < roots.Length; i++)
        {
            roots[i] = ReadRoot(ref reader);
        }

        return roots;
    }

    private static void WriteTime(MsgPackWriter writer, ReadOnlySpan<byte> name, DateTimeOffset time)
    {
        writer.WriteRaw(name);
        AclCodec.WriteTime(writer, time);
    }
}
