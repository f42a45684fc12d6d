using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Model;
using K8sConsul.Gossip;
using K8sConsul.Server.Assessments;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>A member of the LAN pool.</summary>
/// <param name="Release">Empty if it is older than 2.1, and null if it is not known.</param>
public sealed record MemberReport(string Name, string Status, bool IsSuspect, string? Release)
{
    /// <summary>Only servers from 2.2 on report it.</summary>
    public bool IsServer { get; init; }

    public bool IsAlive => Status == "alive";

    public bool SendsReports => ReportSchedule.IsKnownTo(Release ?? string.Empty);

    public bool HasFailed => Status == "failed";

    public static MemberReport Of(GoJsonValue json) =>
        new(json["Name"].Text, json["Status"].Text, json["Suspect"].Bool, json["Release"].AsOptionalText())
        {
            IsServer = json["Server"].Bool,
        };

    public static MemberReport Of(AgentMember member) => new(
        member.Name,
        StatusOf(member),
        IsSuspect: false,
        member.Tags.GetValueOrDefault(ConsulTags.ReleaseTag, string.Empty));

    private static string StatusOf(AgentMember member) => (Contracts.Model.MemberStatus)member.Status switch
    {
        Contracts.Model.MemberStatus.Alive => "alive",
        Contracts.Model.MemberStatus.Leaving => "leaving",
        Contracts.Model.MemberStatus.Left => "left",
        Contracts.Model.MemberStatus.Failed => "failed",
        _ => "none",
    };
}
