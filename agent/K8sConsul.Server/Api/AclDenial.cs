using K8sConsul.Acl;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.State.Acl;

namespace K8sConsul.Api;

/// <summary>The errors for callers whose token does not permit their request.</summary>
public static class AclDenial
{
    /// <summary>The text that clients match on to recognise this error.</summary>
    public const string Denied = "Permission denied";

    public const string NotFound = "ACL not found";

    /// <summary>The secret belongs to no token, or to one that has expired.</summary>
    public static ApiRefusedException UnknownToken => new(403, NotFound) { Code = RefusalCode.TokenNotFound };

    /// <summary><see cref="UnknownToken"/> in a cluster that has no management token yet.</summary>
    public static ApiRefusedException NotBootstrapped =>
        new(403, "ACL system must be bootstrapped before making any requests that require authorization: " + NotFound)
        {
            Code = RefusalCode.TokenNotFound,
        };

    /// <summary>The response to a read of a token that does not exist.</summary>
    public static ApiResponse NoSuchRecord() => ApiResponse.Refusal(403, NotFound, RefusalCode.TokenNotFound);

    /// <summary>403: permission is denied.</summary>
    /// <param name="reason">Null if the caller is not told why.</param>
    public static ApiRefusedException Deny(string? reason = null) =>
        new(403, reason is null ? Denied : $"{Denied}: {reason}") { Code = RefusalCode.PermissionDenied };

    /// <exception cref="ApiRefusedException">403: the token does not grant the access.</exception>
    public static void Demand(this Authorizer authorizer, AclAccess access, AclResource resource, string name = "")
    {
        if (!authorizer.May(access, resource, name))
        {
            throw Refusal(authorizer, access, resource, name);
        }
    }

    /// <summary>
    /// Creates the error for a missing permission. Consul 1.8.7 says only "Permission denied". Like later releases, we also name the
    /// permission, because anyone who has to fix the policy needs to know it.
    /// </summary>
    public static ApiRefusedException Refusal(Authorizer authorizer, AclAccess access, AclResource resource, string name = "")
    {
        bool isAnonymous = authorizer.AccessorId == TokenRecord.AnonymousAccessor;
        string who = isAnonymous ? "anonymous token" : $"token with AccessorID '{authorizer.AccessorId}'";
        string on = name.Length > 0 ? " on " + GoText.Quote(name) : string.Empty;
        string hint = isAnonymous ? ". The anonymous token is used implicitly when a request does not specify a token." : string.Empty;
        return Deny($"{who} lacks permission '{Describe(access, resource)}'{on}{hint}");
    }

    internal static string Describe(AclAccess access, AclResource resource) =>
        $"{resource.ToString().ToLowerInvariant()}:{access.ToString().ToLowerInvariant()}";
}
