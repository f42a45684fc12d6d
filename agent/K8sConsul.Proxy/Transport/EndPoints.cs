using System.Globalization;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Go;

namespace K8sConsul.Proxy.Transport;

/// <summary>Parses the addresses of flags and registrations. Bad input throws <see cref="FormatException"/>.</summary>
public static class EndPoints
{
    public static int Port(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? port
            : throw new FormatException($"\"{text}\" is not a port from 1 to 65535");

    public static (string Host, int Port) Split(string address) => address.LastIndexOf(':') is >= 0 and int colon
        ? (address[..colon].Trim('[', ']'), Port(address[(colon + 1)..]))
        : throw new FormatException($"address {address}: missing port in address");

    /// <param name="address"><c>ip:port</c>, or <c>:port</c> for all addresses.</param>
    public static IPEndPoint Bind(string address)
    {
        (string host, int port) = Split(address);
        return Bind(host, port);
    }

    internal static IPEndPoint Bind(string host, int port) => new(
        host switch
        {
            "" => Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any,
            "localhost" => IPAddress.Loopback,
            _ => GoIp.TryParseHost(host, out IPAddress? ip) ? ip : throw new FormatException($"\"{host}\" is not an IP address"),
        },
        Checked(port));

    /// <summary>Whether the host names one address for <see cref="Bind(string, int)"/>.</summary>
    internal static bool IsBindable(string host) => host == "localhost" || GoIp.TryParseHost(host, out _);

    internal static EndPoint Dial(string host, int port) =>
        host.Length == 0 ? new IPEndPoint(IPAddress.Loopback, Checked(port))
        : GoIp.TryParseHost(host, out IPAddress? ip) ? new IPEndPoint(ip, Checked(port))
        : new DnsEndPoint(host, Checked(port));

    internal static IPEndPoint Unmap(IPEndPoint address) =>
        address.Address.IsIPv4MappedToIPv6 ? new IPEndPoint(address.Address.MapToIPv4(), address.Port) : address;

    /// <summary>As a destination, such an address stands for loopback.</summary>
    internal static bool IsUnspecified(IPAddress address) =>
        address.Equals(IPAddress.IPv6Any) || (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).Equals(IPAddress.Any);

    private static int Checked(int port) => port is >= 0 and <= ushort.MaxValue ? port : throw new FormatException($"{port} is not a port");
}
