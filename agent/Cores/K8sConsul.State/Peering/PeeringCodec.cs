using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Records;

namespace K8sConsul.State.Codec;

/// <summary>Peerings and exported services, as the log and snapshots have them. The form is our own.</summary>
internal static class PeeringCodec
{
    public static void Write(MsgPackWriter writer, PeeringRecord peering)
    {
        bool hasTrust = peering is not { PeerTrustDomain: "", PeerRoots: "", NameAtPeer: "", MayCallServices: false };
        writer.WriteMapHeader(hasTrust ? 18 : 14);
        writer.Field("CreateIndex"u8, peering.CreateIndex);
        writer.Field("ID"u8, peering.Id);
        writer.Field("Meta"u8, peering.Meta);
        writer.Field("ModifyIndex"u8, peering.ModifyIndex);
        writer.Field("Name"u8, peering.Name);
        writer.Field("PeerAddresses"u8, peering.PeerAddresses);
        writer.Field("PeerAuthorities"u8, peering.PeerAuthorities);
        writer.Field("PeerDatacenter"u8, peering.PeerDatacenter);
        writer.Field("PeerID"u8, peering.PeerId);
        writer.Field("PeerServerName"u8, peering.PeerServerName);
        writer.Field("SecretForPeer"u8, peering.SecretForPeer);
        writer.Field("SecretOfPeer"u8, peering.SecretOfPeer);
        writer.Field("SecretOfToken"u8, peering.SecretOfToken);
        writer.Field("State"u8, peering.State);
        if (hasTrust)
        {
            writer.Field("MayCallServices"u8, peering.MayCallServices);
            writer.Field("NameAtPeer"u8, peering.NameAtPeer);
            writer.Field("PeerRoots"u8, peering.PeerRoots);
            writer.Field("PeerTrustDomain"u8, peering.PeerTrustDomain);
        }
    }

    public static PeeringRecord ReadPeering(ref MsgPackReader reader)
    {
        var peering = new PeeringRecord { Name = string.Empty };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            peering = name switch
            {
                _ when name.SequenceEqual("CreateIndex"u8) => peering with { CreateIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("ID"u8) => peering with { Id = reader.ReadText() },
                _ when name.SequenceEqual("Meta"u8) => peering with { Meta = reader.ReadTextMap() },
                _ when name.SequenceEqual("ModifyIndex"u8) => peering with { ModifyIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Name"u8) => peering with { Name = reader.ReadText() },
                _ when name.SequenceEqual("PeerAddresses"u8) => peering with { PeerAddresses = reader.ReadTexts() },
                _ when name.SequenceEqual("PeerAuthorities"u8) => peering with { PeerAuthorities = reader.ReadText() },
                _ when name.SequenceEqual("PeerDatacenter"u8) => peering with { PeerDatacenter = reader.ReadText() },
                _ when name.SequenceEqual("PeerID"u8) => peering with { PeerId = reader.ReadText() },
                _ when name.SequenceEqual("PeerServerName"u8) => peering with { PeerServerName = reader.ReadText() },
                _ when name.SequenceEqual("SecretForPeer"u8) => peering with { SecretForPeer = reader.ReadText() },
                _ when name.SequenceEqual("SecretOfPeer"u8) => peering with { SecretOfPeer = reader.ReadText() },
                _ when name.SequenceEqual("SecretOfToken"u8) => peering with { SecretOfToken = reader.ReadText() },
                _ when name.SequenceEqual("State"u8) => peering with { State = reader.ReadText() },
                _ when name.SequenceEqual("MayCallServices"u8) => peering with { MayCallServices = reader.ReadBool() },
                _ when name.SequenceEqual("NameAtPeer"u8) => peering with { NameAtPeer = reader.ReadText() },
                _ when name.SequenceEqual("PeerRoots"u8) => peering with { PeerRoots = reader.ReadText() },
                _ when name.SequenceEqual("PeerTrustDomain"u8) => peering with { PeerTrustDomain = reader.ReadText() },
                _ => CatalogCodec.Skip(ref reader, peering),
            };
        }

        return peering;
    }

    public static void Write(MsgPackWriter writer, ExportedServicesEntry exports)
    {
        writer.WriteMapHeader(4);
        writer.Field("CreateIndex"u8, exports.CreateIndex);
        writer.Field("Meta"u8, StringMap.Of(exports.Meta));
        writer.Field("ModifyIndex"u8, exports.ModifyIndex);
        writer.WriteRaw("Services"u8);
        writer.WriteListHeader(exports.Services.Count);
        foreach (ServiceExport service in exports.Services)
        {
            writer.WriteMapHeader(2);
            writer.Field("Name"u8, service.Name);
            writer.Field("Peers"u8, [.. service.Consumers.Select(static consumer => consumer.Peer)]);
        }
    }

    public static ExportedServicesEntry ReadExports(ref MsgPackReader reader)
    {
        var exports = new ExportedServicesEntry { Name = ExportedServicesEntry.EntryName };
        for (int left = reader.ReadMapHeader(); left > 0; left--)
        {
            ReadOnlySpan<byte> name = reader.ReadTextBytes();
            exports = name switch
            {
                _ when name.SequenceEqual("CreateIndex"u8) => exports with { CreateIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Meta"u8) => exports with { Meta = reader.ReadTextMap() ?? StringMap.Empty },
                _ when name.SequenceEqual("ModifyIndex"u8) => exports with { ModifyIndex = reader.ReadUInt() },
                _ when name.SequenceEqual("Services"u8) => exports with { Services = ReadServices(ref reader) },
                _ => CatalogCodec.Skip(ref reader, exports),
            };
        }

        return exports;
    }

    private static List<ServiceExport> ReadServices(ref MsgPackReader reader)
    {
        int count = reader.ReadBoundedList();
        var services = new List<ServiceExport>(count);
        for (int i = 0; i < count; i++)
        {
            var service = new ServiceExport();
            for (int left = reader.ReadMapHeader(); left > 0; left--)
            {
                ReadOnlySpan<byte> name = reader.ReadTextBytes();
                service = name switch
                {
                    _ when name.SequenceEqual("Name"u8) => service with { Name = reader.ReadText() },
                    _ when name.SequenceEqual("Peers"u8) =>
                        service with { Consumers = reader.ReadTexts().ConvertAll(static peer => new ExportConsumer { Peer = peer }) },
                    _ => CatalogCodec.Skip(ref reader, service),
                };
            }

            services.Add(service);
        }

        return services;
    }
}
