using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>The response of <c>/v1/agent/status</c>.</summary>
public sealed record AgentReport(
    string Name, string Datacenter, string JoinError, string NodeIdError, bool IsSyncDenied, List<CertificateValidity> Certificates)
{
    public static AgentReport Of(GoJsonValue json) => new(
        json["NodeName"].Text,
        json["Datacenter"].Text,
        json["JoinError"].Text,
        json["NodeIDError"].Text,
        json["SyncDenied"].Bool,
        CertificateList.Of(json["Certificates"]));
}
