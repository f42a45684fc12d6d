using System.Diagnostics;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Reporting;

/// <summary>Reports that this agent's gossip packets are blocked or lost. Reports travel over TCP, so they reach the leader.</summary>
internal static class BlockedUdp
{
    private const string Loss = "at least a tenth of its gossip probes, of several members, were answered only through other members";

    public static void ReportTo(JobBoard jobs, GossipPool lan, GossipPool? wan)
    {
        jobs.Probe(JobKinds.GossipUdp, () => UnreachableAddress.IsSeenBy(lan) ? null : FindError(lan), "LAN");
        jobs.Probe(JobKinds.PacketLoss, () => lan.UdpFault == UdpFault.Lossy ? Loss : null);
        if (wan is not null)
        {
            jobs.Probe(JobKinds.GossipUdp, () => FindError(wan) ?? FindDatacenterError(wan.Members, wan.TcpOnlyMembers), "WAN");
        }
    }

    /// <summary>
    /// Finds a firewall between datacenters, behind which each server still reaches its neighbours. A datacenter's only server has no
    /// neighbours, so it reports the fault itself.
    /// </summary>
    /// <returns>Null unless all live servers of a datacenter respond over TCP only.</returns>
    internal static string? FindDatacenterError(MemberList wan, IReadOnlySet<string> tcpOnly)
    {
        string[] errors =
        [
            .. wan.All
                .Where(static member => member.Status == MemberStatus.Alive)
                .GroupBy(static member => member.Tag("dc"), StringComparer.Ordinal)
                .Where(servers => servers.Count() > 1 && servers.All(server => tcpOnly.Contains(server.Name)))
                .Select(static servers =>
                    $"the servers of {servers.Key}, such as {servers.First().Address}, respond over TCP but not over UDP"),
        ];
        return errors.Length > 0 ? string.Join("; ", errors) : null;
    }

    /// <summary>A pool that has not started has no fault, and no local member yet.</summary>
    private static string? FindError(GossipPool pool) => pool.UdpFault switch
    {
        UdpFault.None or UdpFault.Lossy => null,
        _ when OnlyPeerOf(pool) is { } peer =>
            $"UDP is blocked between {pool.LocalMember.Address} and {peer.Address}, at either end, although TCP works",
        UdpFault.NothingArrives => $"no UDP packet arrives at {pool.LocalMember.Address}, although other members respond over TCP",
        UdpFault.NobodyResponds => $"no member responds to UDP packets from {pool.LocalMember.Address}, although they respond over TCP",
        _ => throw new UnreachableException(),
    };

    /// <returns>Null if there is a third member, whose probes show at which end UDP is blocked.</returns>
    private static Member? OnlyPeerOf(GossipPool pool)
    {
        string self = pool.LocalMember.Name;
        Member[] peers = [.. pool.Members.All.Where(member => member.Status == MemberStatus.Alive && member.Name != self).Take(2)];
        return peers.Length == 1 ? peers[0] : null;
    }
}
