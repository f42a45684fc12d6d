using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace K8sConsul.Testing;

/// <summary>The loopback addresses of this machine. Tests can rely only on 127.0.0.0/8.</summary>
public static class Loopback
{
    /// <summary>Many containers lack <c>::1</c>, although their kernel supports IPv6.</summary>
    public static bool HasIPv6 { get; } = Socket.OSSupportsIPv6
        && IPGlobalProperties.GetIPGlobalProperties().GetUnicastAddresses().Any(own => own.Address.Equals(IPAddress.IPv6Loopback));

    /// <summary>An address that no other test has, for a program that must listen on a fixed port.</summary>
    public static string TakeAddress()
    {
        int unique = Ports.Take();
        return $"127.77.{unique / 256}.{unique % 256}";
    }

    /// <summary>For a test that is about IPv6; see <see cref="Testbed.Absent"/>.</summary>
    public static void RequireIPv6()
    {
        if (!HasIPv6)
        {
            Testbed.Absent("IPv6 is absent: this machine has no address ::1");
        }
    }
}
