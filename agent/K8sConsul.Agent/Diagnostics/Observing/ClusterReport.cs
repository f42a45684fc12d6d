using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>The response of <c>/v1/operator/cluster</c>.</summary>
/// <param name="MeshCertificates">Null from a server before 2.1.</param>
public sealed record ClusterReport(List<ServerStatus> Servers, List<MemberReport> Members, List<CertificateValidity>? MeshCertificates)
{
    public const string Path = "operator/cluster";

    /// <summary>Empty from a server before 2.2.</summary>
    public IReadOnlyList<Finding> OtherClusters { get; init; } = [];

    public int VoterCount => Servers.Count(static server => server.IsVoter);

    public int QuorumSize => (VoterCount / 2) + 1;

    /// <summary>How many more voters may fail before writes stop. Negative if too few of them can store writes now.</summary>
    public int SpareVoters =>
        Servers.Count(static server => server is { IsVoter: true, Responds: true, HasBlockedDisk: false }) - QuorumSize;

    /// <summary>Whether a second look may well differ: an election may be under way, or a live server has missed the timeout.</summary>
    public bool IsInDoubt =>
        !Servers.Exists(static server => server.IsLeader) || Servers.Exists(server => !server.Responds && IsAliveInGossip(server));

    public static ClusterReport Of(GoJsonValue json) => new(
        json["Servers"].AsList(ServerStatus.Of),
        json["Members"].AsList(MemberReport.Of),
        json["MeshCertificates"].IsNull ? null : CertificateList.Of(json["MeshCertificates"]))
    {
        OtherClusters = ServerStatus.ReportOf(json["OtherClusters"])?.Findings ?? [],
    };

    /// <summary>The cluster ID of a member that runs with another one than the responding server; otherwise null.</summary>
    public string? OtherClusterOf(ServerStatus server) =>
        OtherClusters.FirstOrDefault(found => found.Kind == Finding.ServerOfAnotherCluster && found.Subject == server.Name)?.Detail;

    public bool IsAliveInGossip(ServerStatus server) =>
        Members.Exists(member => member.Name == server.Name && member is { IsAlive: true, IsSuspect: false });

    /// <summary>Why the disks, memory and certificates of some servers are not known; null if those of all servers are.</summary>
    public Gap? VitalsGap()
    {
        string[] silent = [.. Servers.Where(static server => !server.Responds).Select(static server => server.Name)];
        if (silent.Length > 0)
        {
            return new Gap(GapKind.NoResponse, $"no response from {Phrases.List(silent)}");
        }

        string[] older = [.. Servers.Where(static server => server.Memory is null).Select(static server => server.Name)];
        return older.Length > 0 ? Gap.OlderRelease(Phrases.List(older)) : null;
    }
}
