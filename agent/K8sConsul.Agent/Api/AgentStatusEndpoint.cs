using K8sConsul.Acl;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Tls;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts;

namespace K8sConsul.Agent.Api;

/// <summary>
/// <c>/v1/agent/status</c>, which Consul does not have: the problems that only this agent knows about, for <c>consul status</c>.
/// </summary>
/// <param name="joinError">Why the last attempt to join the LAN pool failed; empty if none did.</param>
internal sealed class AgentStatusEndpoint(ApiSource source, AgentTls tls, Func<string> joinError, AntiEntropy sync, GossipPool lan)
{
    public bool IsOnKubernetes { get; init; }

    public ApiRoute Route() => LocalServiceEndpoints.Route(
        "/v1/agent/status", "GET", Permission.To(AclAccess.Read, AclResource.Agent, _ => source.Node), Read);

    private ApiResponse Read(ApiRequest request)
    {
        var report = new AgentReport(
            source.Node, source.Datacenter, ConsulVersion.Product, joinError(), lan.IdentityRefusal ?? string.Empty, sync.IsDenied)
        {
            Platform = IsOnKubernetes ? AgentReport.Kubernetes : AgentReport.Machine,
            Certificates = tls.Validity(),
        };
        return GeneratedJson.Respond(request, report, AgentReportJsonContext.Default.AgentReport);
    }
}
