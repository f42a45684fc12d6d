using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Authorization;

namespace K8sConsul.Server.Acl;

/// <summary>Finds rules of the anonymous token that make ACLs pointless.</summary>
internal static class AnonymousRights
{
    /// <returns>Null unless requests without a token may change ACLs, or all of what the default policy denies.</returns>
    public static string? FindError(TokenAuthorizers authorizers)
    {
        try
        {
            return authorizers.Find(string.Empty) is { } rights ? FindError(rights) : null;
        }
        catch (ApiRefusedException refused) when (refused.Code == RefusalCode.UnreadableRules)
        {
            // Such a token permits nothing, and its policy has a finding of its own.
            return null;
        }
    }

    internal static string? FindError(Authorizer rights)
    {
        if (rights.IsUnlimited)
        {
            return null;
        }

        if (rights.May(AclAccess.Write, AclResource.Acl))
        {
            return "the anonymous token has acl:write, as from the policy global-management, so it can give itself any right";
        }

        AclResource[] resources = [AclResource.Operator, AclResource.Key, AclResource.Service, AclResource.Node];
        string[] open =
        [
            .. resources.Where(resource => !rights.AllowsByDefault && rights.MayAll(AclAccess.Write, resource))
                .Select(static resource => $"{resource.ToString().ToLowerInvariant()}:write"),
        ];
        return open.Length > 0 ? $"the anonymous token has {string.Join(", ", open)} without any limit" : null;
    }
}
