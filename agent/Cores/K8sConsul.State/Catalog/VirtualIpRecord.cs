using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace K8sConsul.State.Records;

/// <summary>The address in 240.0.0.0/4 at which transparent proxies reach a service.</summary>
/// <remarks>Stored as a row of the index table with the offset as its value, so that Consul 1.8 can still restore our snapshots.</remarks>
public sealed record VirtualIpRecord(string Service, IPAddress Address)
{
    /// <summary>Followed by the service's name.</summary>
    internal const string RowFamily = "virtual-ip.";

    /// <summary>The offset that was assigned last.</summary>
    internal const string CounterRow = "virtual-ip-counter";

    /// <summary>255.255.255.254.</summary>
    internal const ulong OffsetMax = 0x0FFF_FFFE;

    private const uint Network = 0xF000_0000;

    internal static VirtualIpRecord Of(IndexRecord row)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Network | (uint)row.Value);
        return new VirtualIpRecord(row.Name[RowFamily.Length..], new IPAddress(bytes));
    }

    /// <returns>Null if the text is no virtual IP.</returns>
    internal static ulong? OffsetOf(string? text) =>
        IPAddress.TryParse(text, out IPAddress? address)
        && address.AddressFamily == AddressFamily.InterNetwork
        && BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes()) is > Network and < uint.MaxValue and var number
            ? number - Network
            : null;
}
