using System.Buffers;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Api;
using K8sConsul.MessagePack;
using K8sConsul.State.Codec;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates;

/// <summary>The public part of the CA, which agents and secondary datacenters follow with one blocking query.</summary>
/// <param name="Index">For the next blocking query.</param>
/// <param name="RootsIndex">Like <paramref name="Index"/>, without the changes of gateways.</param>
/// <param name="GatewayDigests">The <see cref="Digest"/> of the DNS names of each ingress gateway, by that of its name.</param>
public sealed record CaStatus(
    ulong Index, ulong RootsIndex, string ClusterId, IReadOnlyList<CaRootRecord> Roots, IReadOnlyDictionary<string, string> GatewayDigests)
{
    private const int FieldCount = 5;

    public string TrustDomain => CaSigner.TrustDomainOf(ClusterId);

    public CaRootRecord? ActiveRoot => Roots.FirstOrDefault(static root => root.Active);

    /// <summary>Changes when the leaf of a service must be replaced: with the signing key, and with its DNS names.</summary>
    public LeafVersion VersionOf(string service) =>
        new(IssuerOf(ClusterId, ActiveRoot), GatewayDigests.GetValueOrDefault(Digest([service]), string.Empty));

    /// <param name="minIndex">Blocks until the index is above it.</param>
    /// <param name="initialize">False returns no roots while the mesh is unused.</param>
    /// <exception cref="ApiRefusedException">The request failed.</exception>
    public static async Task<CaStatus> FetchAsync(
        ApiHandler send, ApiSource source, ulong minIndex, bool initialize, CancellationToken cancellationToken)
    {
        ApiQuery query = ApiQuery.Of(
            [new("index", minIndex.ToString(CultureInfo.InvariantCulture)), new("initialize", initialize ? "true" : "false")]);
        var request = new ApiRequest { Method = "GET", Path = CaRpc.StatusPath, Query = query, Source = source };
        return Decode(await CaRpc.SendAsync(send, request, cancellationToken).ConfigureAwait(false));
    }

    internal static string IssuerOf(string clusterId, CaRootRecord? root) => $"{clusterId}/{root?.Id}/{root?.SigningKeyId}";

    /// <summary>The status needs no token, so it does not list names.</summary>
    internal static string Digest(IReadOnlyList<string> names) =>
        names.Count == 0 ? string.Empty : Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', names))));

    /// <summary>A MessagePack list; later releases may append to it.</summary>
    public byte[] Encode()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MsgPackWriter(buffer);
        writer.WriteListHeader(FieldCount);
        writer.WriteUInt(Index);
        writer.WriteUInt(RootsIndex);
        writer.WriteText(ClusterId);
        CaCodec.WriteRoots(writer, Roots);
        writer.WriteMapHeader(GatewayDigests.Count);
        foreach ((string gateway, string names) in GatewayDigests)
        {
            writer.WriteText(gateway);
            writer.WriteText(names);
        }

        return buffer.WrittenSpan.ToArray();
    }

    private static CaStatus Decode(byte[] body)
    {
        try
        {
            var reader = new MsgPackReader(body);
            _ = reader.ReadListHeader();
            var digests = new Dictionary<string, string>(StringComparer.Ordinal);
            var status = new CaStatus(reader.ReadUInt(), reader.ReadUInt(), reader.ReadText(), CaCodec.ReadRoots(ref reader), digests);
            for (int left = reader.ReadMapHeader(); left > 0; left--)
            {
                digests[reader.ReadText()] = reader.ReadText();
            }

            return status;
        }
        catch (MsgPackFormatException failure)
        {
            throw ApiRefusedException.Failed("invalid CA status: " + failure.Message);
        }
    }
}

/// <summary>What a leaf was signed with, as opaque texts that are only compared.</summary>
public readonly record struct LeafVersion(string Issuer, string DnsNames);
