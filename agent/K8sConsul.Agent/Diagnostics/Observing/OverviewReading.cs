using System.Net;
using K8sConsul.Contracts.Model;
using K8sConsul.Gossip;
using K8sConsul.Server.Assessments;
using K8sConsul.Server.Overview;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>What the checks derive from the records of the overview.</summary>
internal static class OverviewReading
{
    /// <summary>Why the disks, memory and certificates of some servers are not known; null if those of all servers are.</summary>
    public static Gap? VitalsGap(this ClusterOverview cluster)
    {
        string[] silent = [.. cluster.Servers.Where(static server => !server.Responds).Select(static server => server.Name)];
        if (silent.Length > 0)
        {
            return new Gap(GapKind.NoResponse, $"no response from {Phrases.List(silent)}");
        }

        string[] older = [.. cluster.Servers.Where(static server => server.Memory is null).Select(static server => server.Name)];
        return older.Length > 0 ? Gap.OlderRelease(Phrases.List(older)) : null;
    }

    public static bool SendsReports(this OverviewMember member) => ReportSchedule.IsKnownTo(member.Release ?? string.Empty);

    /// <summary>A member from the agent's own list, which does not tell of suspicions.</summary>
    public static OverviewMember ToOverview(this AgentMember member) => new(
        member.Name,
        AddressOf(member),
        StatusOf(member),
        Release: member.Tags.GetValueOrDefault(ConsulTags.ReleaseTag, string.Empty),
        IsServer: member.Tags.GetValueOrDefault("role") == ConsulTags.ServerRole);

    private static string AddressOf(AgentMember member) =>
        IPAddress.TryParse(member.Addr, out IPAddress? address) ? new IPEndPoint(address, (ushort)member.Port).ToString() : string.Empty;

    private static string StatusOf(AgentMember member) => (Contracts.Model.MemberStatus)member.Status switch
    {
        Contracts.Model.MemberStatus.Alive => "alive",
        Contracts.Model.MemberStatus.Leaving => "leaving",
        Contracts.Model.MemberStatus.Left => "left",
        Contracts.Model.MemberStatus.Failed => "failed",
        _ => "none",
    };
}
