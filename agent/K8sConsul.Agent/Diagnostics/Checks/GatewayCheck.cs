using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Server.Reports;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether the datacenter has the gateways that its settings need.</summary>
internal static class GatewayCheck
{
    private const string StartMeshGateway = "Start a mesh gateway. If one runs, \"consul health mesh-gateway\" shows its failing checks.";

    public static PartStatus Run(Observations seen)
    {
        Observed<FeatureReport> report = seen.LeaderReport(static leader => leader.Gateways, "mesh:read");
        if (!report.HasValue)
        {
            return PartStatus.Unseen(report.Gap);
        }

        Problem[] problems =
        [
            .. report.Value.Findings
                .GroupBy(static found => found.Kind, static found => found.Subject, StringComparer.Ordinal)
                .Select(static kind => Describe(kind.Key, Phrases.List([.. kind])) with { NeededServices = GatewaysOf(kind) }),
        ];
        string summary = report.Value.Count == 0 && problems.Length == 0 ? "none needed" : $"{Phrases.Number(report.Value.Count)} healthy";
        return new PartStatus(summary, problems, Gap: null);
    }

    /// <summary>A gateway has the name of its config entry, which the finding names as <c>KIND/NAME</c>.</summary>
    private static string[] GatewaysOf(IGrouping<string, string> subjects) => subjects.Key == Finding.EntryWithoutGateway
        ? [.. subjects.Select(static entry => entry.Split('/', 2)[^1])]
        : [];

    /// <remarks>Config entries are the same in all datacenters, so one that may be meant for another datacenter is only a notice.</remarks>
    private static Problem Describe(string kind, string subjects) => kind switch
    {
        Finding.ExportWithoutGateway => new Problem(
            kind,
            Severity.Degraded,
            $"No mesh gateway is healthy, so the peer {subjects} cannot call the services that are exported to it.",
            "Calls from peers enter through a mesh gateway, and all have stopped or are critical.",
            StartMeshGateway),
        Finding.LocalModeWithoutGateway => new Problem(
            kind,
            Severity.Degraded,
            "No mesh gateway is healthy, so calls to other datacenters and peers bypass it, and fail where there is no route.",
            $"The mesh gateway mode local is set by {subjects}.",
            StartMeshGateway + " Or remove the mode."),
        Finding.RemoteModeWithoutGateway => new Problem(
            kind,
            Severity.Notice,
            "No mesh gateway is healthy, so calls from other datacenters dial the instances, and fail where there is no route.",
            $"The mesh gateway mode remote is set by {subjects}.",
            StartMeshGateway + " A datacenter that no other calls needs none."),
        Finding.EntryWithoutGateway => new Problem(
            kind,
            Severity.Notice,
            $"No gateway of this datacenter serves {subjects}.",
            "No healthy gateway has the kind and the name of that config entry.",
            "Start the gateway with the entry's name as its service name, unless it is meant for another datacenter."),
        _ => Problem.OfLaterRelease(kind, subjects),
    };
}
