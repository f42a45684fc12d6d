using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Diagnostics.Observing;

/// <summary>The certificates in a report of an agent or a server.</summary>
internal static class CertificateList
{
    public static List<CertificateValidity> Of(GoJsonValue json) => json.AsList(static certificate => new CertificateValidity(
        certificate["Kind"].Text,
        certificate["Name"].Text,
        certificate["NotBefore"].AsTime() ?? default,
        certificate["NotAfter"].AsTime() ?? default));
}
