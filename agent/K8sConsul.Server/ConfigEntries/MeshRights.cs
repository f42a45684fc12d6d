using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Mesh;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>ACL checks for config entries and intentions.</summary>
internal static class MeshRights
{
    public static bool MayRead(this Authorizer authorizer, ConfigEntry entry) => entry.ReadRights().All(right => Grants(authorizer, right));

    /// <summary>The right for either end suffices. A peer's service is not the local one of that name.</summary>
    public static bool MayRead(this Authorizer authorizer, Intention intention) =>
        authorizer.MayReadIntentions(intention.DestinationName)
        || (intention.SourcePeer.Length == 0 && authorizer.MayReadIntentions(intention.SourceName));

    public static bool MayReadIntentions(this Authorizer authorizer, string service) =>
        Grants(authorizer, new AclRight(AclScope.Intentions, service, Write: false));

    /// <exception cref="ApiRefusedException">403.</exception>
    public static void DemandIntentions(this Authorizer authorizer, AclAccess access, string service) =>
        authorizer.DemandAll([new AclRight(AclScope.Intentions, service, access == AclAccess.Write)]);

    /// <exception cref="ApiRefusedException">403.</exception>
    public static void DemandAll(this Authorizer authorizer, IEnumerable<AclRight> rights)
    {
        foreach (AclRight right in rights)
        {
            if (!Grants(authorizer, right))
            {
                throw AclDenial.Refusal(authorizer, AccessOf(right), ResourceOf(right), right.Scope == AclScope.Mesh ? "" : right.Name);
            }
        }
    }

    /// <summary>
    /// With <c>DialedDirectly</c>, transparent proxies send a service the traffic for any address at which it registers an instance. That
    /// concerns other services, so the service's own token may keep the setting, but not turn it on.
    /// </summary>
    /// <exception cref="ApiRefusedException">403.</exception>
    public static void DemandDirectDialing(this Authorizer authorizer, ServiceDefaultsEntry entry, ConfigEntry? stored)
    {
        if (entry.TransparentProxy.DialedDirectly
            && stored is not ServiceDefaultsEntry { TransparentProxy.DialedDirectly: true }
            && !authorizer.May(AclAccess.Write, AclResource.Mesh)
            && !authorizer.MayBelow(AclAccess.Write, AclResource.Service, string.Empty))
        {
            throw AclDenial.Deny("TransparentProxy.DialedDirectly needs 'mesh:write', or 'service:write' on all services");
        }
    }

    /// <summary>A wildcard intention applies to every service: the right for any reads it, and only the right for all writes it.</summary>
    private static bool Grants(Authorizer authorizer, AclRight right) => right switch
    {
        { Scope: AclScope.Intentions, Name: "*", Write: true } => authorizer.MayBelow(AclAccess.Write, AclResource.Intention, string.Empty),
        { Scope: AclScope.Intentions, Name: "*" } => authorizer.MayAny(AclAccess.Read, AclResource.Intention),
        _ => authorizer.May(AccessOf(right), ResourceOf(right), right.Name),
    };

    private static AclAccess AccessOf(AclRight right) => right.Write ? AclAccess.Write : AclAccess.Read;

    private static AclResource ResourceOf(AclRight right) => right.Scope switch
    {
        AclScope.Service => AclResource.Service,
        AclScope.Intentions => AclResource.Intention,
        _ => AclResource.Mesh,
    };
}
