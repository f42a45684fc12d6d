using K8sConsul.Acl;

namespace K8sConsul.Agent.Proxies;

/// <summary>Anybody can send a proxy's requests. Only a token that could be a proxy's gets what the agent reserves for proxies.</summary>
internal static class ProxyRights
{
    public static bool AreGrantedBy(Authorizer authorizer) => authorizer.MayAny(AclAccess.Write, AclResource.Service);
}
