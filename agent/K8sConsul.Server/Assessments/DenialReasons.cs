using K8sConsul.Acl;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.State;

namespace K8sConsul.Server.Assessments;

/// <summary>Adds to denied calls what the intentions say about their caller now. The proxies only count the denials.</summary>
internal sealed class DenialReasons(StateSnapshot state, bool allowsByDefault, Authorizer reader)
{
    public PartFinding AddTo(PartFinding finding) => finding.Name == FindingNames.DeniedCalls && !state.Migration.UsesSource
        ? finding with { Cases = [.. finding.Cases.Select(found => found with { Error = ReasonFor(found) })] }
        : finding;

    /// <returns>Empty if that depends on the request, or on more than the intentions, as for a peer's service or at a gateway.</returns>
    private string ReasonFor(FindingCase found)
    {
        bool isPlain = found is { Part: "connect-proxy", Hidden: false, Service.Length: > 0, Subject: not ("" or ReportLimits.Other) }
            && !found.Subject.Contains('@', StringComparison.Ordinal);
        if (!isPlain || !reader.MayReadIntentions(found.Service) || state.DeniesAllCallers(found.Service))
        {
            return string.Empty;
        }

        return IntentionSet.Find(found.Service, state.IntentionEntriesTo(found.Service), allowsByDefault, found.Subject) switch
        {
            { HasPermissions: true } => string.Empty,

            // The proxy's agent may have another default.
            { Connection: { Allowed: true, Intention: null } } => string.Empty,
            { Connection.Allowed: true } => "an intention allows these calls now",
            { Connection.Intention: { } intention } => ReportLimits.CutError($"an intention denies these calls: {intention}"),
            _ => "no intention allows these calls, and the default is deny",
        };
    }
}
