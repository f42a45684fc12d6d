using System.Net;
using System.Net.Sockets;
using K8sConsul.Agent.Configuration;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Lifecycle.Preparing;

/// <summary>Says whether the agent could listen at its addresses, if no other program had its ports.</summary>
internal static class ListenerCheck
{
    /// <summary>A lower port may need a privilege.</summary>
    private const int UnprivilegedPortMin = 1024;

    /// <returns>Why the start would fail, or null.</returns>
    public static string? FindError(RuntimeConfig config)
    {
        List<Listener> earlier = [];
        foreach (Listener listener in ListenersOf(config))
        {
            if (FindBindError(listener.Address) is { } error)
            {
                return $"{listener.Name}: {GoNetError.Listen("tcp", listener.Address, error)}";
            }

            if (earlier.Find(other => Overlap(other.Address, listener.Address)) is { } rival)
            {
                return $"{listener.Name} address {listener.Address} overlaps with {rival.Name} address {rival.Address}";
            }

            earlier.Add(listener);
        }

        return null;
    }

    /// <summary>The gRPC ports are not among them, because the agent starts without those that it cannot open.</summary>
    private static List<Listener> ListenersOf(RuntimeConfig config)
    {
        AddressConfig addresses = config.Addresses;
        List<Listener> listeners = [new("Serf LAN", addresses.SerfLanBind.ToEndPoint())];
        if (config.Server.Enabled)
        {
            listeners.Add(new Listener("RPC", addresses.RpcBind.ToEndPoint()));
        }

        if (config.Server.Enabled && addresses.SerfWanBind is { } wan)
        {
            listeners.Add(new Listener("Serf WAN", wan.ToEndPoint()));
        }

        Add("DNS", addresses.Dns);
        Add("HTTP", addresses.Http.Select(static endpoint => endpoint.Address));
        Add("HTTPS", addresses.Https.Select(static endpoint => endpoint.Address));
        Add("Peering", addresses.Peering);
        return listeners;

        void Add(string name, IEnumerable<IPEndPoint?> all) =>
            listeners.AddRange(all.OfType<IPEndPoint>().Select(address => new Listener(name, address)));
    }

    /// <summary>It never listens, and takes the real port only to learn about the privilege. So it disturbs no agent that starts.</summary>
    private static SocketError? FindBindError(IPEndPoint address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(address.Port < UnprivilegedPortMin ? address : new IPEndPoint(address.Address, port: 0));
            return null;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode == SocketError.AddressAlreadyInUse ? null : failure.SocketErrorCode;
        }
    }

    /// <summary>Other systems than Linux let a wildcard and a single address share a port.</summary>
    private static bool Overlap(IPEndPoint one, IPEndPoint other)
    {
        if (one.Port != other.Port || one.Port == PortConfig.AnyFree)
        {
            return false;
        }

        if (one.AddressFamily != other.AddressFamily)
        {
            // The wildcard of IPv6 takes the addresses of IPv4 too.
            return HostSystem.UsesLinuxCalls && (one.Address.Equals(IPAddress.IPv6Any) || other.Address.Equals(IPAddress.IPv6Any));
        }

        bool hasWildcard = IpText.IsAny(one.Address) || IpText.IsAny(other.Address);
        return one.Address.Equals(other.Address) || (hasWildcard && HostSystem.UsesLinuxCalls);
    }

    private sealed record Listener(string Name, IPEndPoint Address);
}
