using System.Net;
using System.Net.Sockets;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh;

/// <summary>A set of IP addresses, written as a list of CIDR ranges and single addresses. Immutable.</summary>
public sealed class AddressRanges
{
    /// <summary>For one list, which a request searches from its start.</summary>
    public const int CountMax = 1024;

    private readonly IPNetwork[] _networks;

    private AddressRanges(IPNetwork[] networks) => _networks = networks;

    /// <summary>An item that <see cref="Validate"/> refuses contains no address.</summary>
    public static AddressRanges Parse(IEnumerable<string> ranges) => new([.. ranges.Select(NetworkOf).OfType<IPNetwork>()]);

    /// <returns>Why the list is refused; null if it is valid.</returns>
    public static string? Validate(string field, IReadOnlyList<string> ranges) =>
        When(ranges.Count > CountMax, $"{field} can have at most {CountMax} ranges")
        ?? Each(ranges, range => When(
            NetworkOf(range) is null,
            $"{field}: {Quote(range)} is neither an IP address nor a range such as 10.0.0.0/8, whose host bits must be zero"));

    /// <param name="address">An IPv4 address counts as such also if it is mapped to IPv6. Null is in no range.</param>
    public bool Contains(IPAddress? address)
    {
        if (address is null)
        {
            return false;
        }

        IPAddress plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        foreach (IPNetwork network in _networks)
        {
            if (network.Contains(plain))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Of two ranges that overlap, one contains the other.</summary>
    public bool Overlaps(AddressRanges other) =>
        Array.Exists(_networks, it => other.Contains(it.BaseAddress)) || Array.Exists(other._networks, it => Contains(it.BaseAddress));

    /// <summary>Bits beyond the prefix are refused: <c>10.1.2.3/8</c> may be a mistake that admits far more than was meant.</summary>
    private static IPNetwork? NetworkOf(string range)
    {
        string first = range.Split('/')[0];
        if (!IPAddress.TryParse(first, out IPAddress? address) || !IsUsualForm(first, address))
        {
            return null;
        }

        if (first.Length == range.Length)
        {
            return new IPNetwork(address, address.AddressFamily == AddressFamily.InterNetwork ? 32 : 128);
        }

        return IPNetwork.TryParse(range, out IPNetwork network) && network.BaseAddress.Equals(address) ? network : null;
    }

    /// <summary>.NET also reads <c>10.1</c> as 10.0.0.1, <c>010.0.0.1</c> as octal, and an IPv6 address with a port or a zone.</summary>
    private static bool IsUsualForm(string text, IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork
        ? text == address.ToString()
        : !address.IsIPv4MappedToIPv6 && !text.AsSpan().ContainsAny('[', '%');
}
