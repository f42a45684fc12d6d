using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace K8sConsul.Gossip;

/// <summary>
/// Where a member listens, for packets and streams alike. Addresses are compared in the byte form in which they were
/// announced: 127.0.0.1 and its v4-mapped 16-byte form are different, as they are for every Go peer.
/// </summary>
public readonly record struct MemberAddress(IPAddress Ip, ushort Port)
{
    public static MemberAddress From(IPEndPoint endpoint)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        return new MemberAddress(endpoint.Address, (ushort)endpoint.Port);
    }

    /// <summary>Unlike equality, this takes both forms of an IPv4 address for the same. Go programs announce the 16-byte form.</summary>
    public bool IsSameEndPoint(MemberAddress other) => IsSameEndPoint(other.Ip.GetAddressBytes(), other.Port);

    /// <summary>Go's text: a v4-mapped address shows as IPv4, IPv6 stands in brackets.</summary>
    public override string ToString()
    {
        IPAddress shown = Ip.IsIPv4MappedToIPv6 ? Ip.MapToIPv4() : Ip;
        return shown.AddressFamily == AddressFamily.InterNetworkV6
            ? string.Create(CultureInfo.InvariantCulture, $"[{shown}]:{Port}")
            : string.Create(CultureInfo.InvariantCulture, $"{shown}:{Port}");
    }

    public IPEndPoint ToEndPoint() => new(Ip, Port);

    /// <summary>Allocates nothing, because a packet's sender may be compared with every member.</summary>
    internal bool IsSameEndPoint(ReadOnlySpan<byte> ip, ushort port)
    {
        Span<byte> own = stackalloc byte[16];
        return Port == port && Ip.TryWriteBytes(own, out int length) && ShortForm(own[..length]).SequenceEqual(ShortForm(ip));
    }

    private static ReadOnlySpan<byte> ShortForm(ReadOnlySpan<byte> ip) =>
        ip is [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, _, _, _, _] ? ip[^4..] : ip;
}
