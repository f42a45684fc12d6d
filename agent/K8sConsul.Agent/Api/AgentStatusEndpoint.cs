using K8sConsul.Acl;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Tls;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Api;

/// <summary>
/// <c>/v1/agent/status</c>, which Consul does not have: the problems that only this agent knows about, for <c>consul status</c>.
/// </summary>
/// <param name="joinError">Why the last attempt to join the LAN pool failed; empty if none did.</param>
internal sealed class AgentStatusEndpoint(ApiSource source, AgentTls tls, Func<string> joinError, AntiEntropy sync, GossipPool lan)
{
    public ApiRoute Route() => LocalServiceEndpoints.Route(
        "/v1/agent/status", "GET", Permission.To(AclAccess.Read, AclResource.Agent, _ => source.Node), Read);

    private ApiResponse Read(ApiRequest request) => ApiResponse.Json(request, json =>
    {
        json.BeginObject();
        json.Name("NodeName"u8);
        json.String(source.Node);
        json.Name("Datacenter"u8);
        json.String(source.Datacenter);
        json.Name("Release"u8);
        json.String(ConsulVersion.Product);
        json.Name("JoinError"u8);
        json.String(joinError());
        json.Name("NodeIDError"u8);
        json.String(lan.IdentityRefusal ?? string.Empty);
        json.Name("SyncDenied"u8);
        json.Bool(sync.IsDenied);
        json.Name("Certificates"u8);
        RecordJson.WriteList(json, tls.Validity(), CertificateValidity.Write);
        json.EndObject();
    });
}
