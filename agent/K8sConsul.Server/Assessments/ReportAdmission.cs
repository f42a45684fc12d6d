using K8sConsul.Acl;
using K8sConsul.Outcomes;
using K8sConsul.State;

namespace K8sConsul.Server.Assessments;

/// <summary>Decides what an agent, whose token may write its node, may say about the proxies there.</summary>
internal static class ReportAdmission
{
    /// <returns>Clean parts, the agent first.</returns>
    public static List<PartReport> PartsOf(NodeReport report, string agentKind, StateSnapshot state, Authorizer sender)
    {
        List<PartReport> parts = [ReportRules.Clean(new PartReport(agentKind) { Jobs = report.Agent.Jobs })];
        foreach (PartReport proxy in report.Proxies.OfType<PartReport>().Where(static proxy => ReportRules.IsProxy(proxy.Kind)))
        {
            PartReport part = ReportRules.Clean(proxy) with { Instance = string.Empty, NotReady = string.Empty };
            if (IsRegistered(part, report.Node, state) || sender.May(AclAccess.Write, AclResource.Service, part.Service))
            {
                parts.Add(part);
            }
            else if (part.Jobs.Count > 0 || part.SilentSeconds > 0)
            {
                // Its failures still count against the node, but against no service.
                parts.Add(new PartReport(part.Kind, SilentSeconds: part.SilentSeconds) { Jobs = part.Jobs });
            }
        }

        return parts;
    }

    /// <summary>A token that may write a node may also deregister the services there, so it may report about them.</summary>
    private static bool IsRegistered(PartReport proxy, string node, StateSnapshot state)
    {
        if (proxy.ProxyId.Length == 0 || state.Service(node, proxy.ProxyId) is not { } record)
        {
            return false;
        }

        return record.Kind == proxy.Kind && ReportRules.ReportedName(record) == proxy.Service;
    }
}
