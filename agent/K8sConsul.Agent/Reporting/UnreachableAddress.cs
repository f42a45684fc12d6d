using System.Net;
using System.Net.Sockets;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Reporting;

/// <summary>Finds that this agent reaches the others, while neither a packet nor a connection of theirs arrives.</summary>
internal static class UnreachableAddress
{
    /// <summary>If only UDP is blocked, the others probe over TCP, about once in a second.</summary>
    private static readonly TimeSpan _silenceMin = TimeSpan.FromSeconds(20);

    public static bool IsSeenBy(GossipPool pool) => pool.UdpFault == UdpFault.NothingArrives && pool.SinceLastStream >= _silenceMin;

    public static string? FindError(GossipPool pool)
    {
        if (!IsSeenBy(pool))
        {
            return null;
        }

        Member self = pool.LocalMember;
        Member? peer = pool.Members.All.FirstOrDefault(member => member.Status == MemberStatus.Alive && member.Name != self.Name);
        return Describe(self.Address, peer is null ? null : SourceFor(peer.Address));
    }

    /// <param name="source">The address from which the agent connects; null if that is not known.</param>
    internal static string Describe(MemberAddress advertised, IPAddress? source)
    {
        MemberAddress own = GossipSockets.Normalise(advertised.ToEndPoint());
        return source is null || source.Equals(own.Ip)
            ? $"nothing arrives at {own}, over TCP or UDP, although the agent reaches the others"
            : $"nothing arrives at {own}, and the agent connects to the others from {source}";
    }

    /// <summary>Connecting a UDP socket only looks up the route, and sends nothing.</summary>
    private static IPAddress? SourceFor(MemberAddress peer)
    {
        IPEndPoint target = GossipSockets.Normalise(peer.ToEndPoint()).ToEndPoint();
        try
        {
            using var socket = new Socket(target.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(target);
            return (socket.LocalEndPoint as IPEndPoint)?.Address;
        }
        catch (SocketException)
        {
            // The fault is reported all the same, without this detail.
            return null;
        }
    }
}
