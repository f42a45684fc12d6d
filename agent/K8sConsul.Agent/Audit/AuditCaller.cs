using K8sConsul.Acl;

namespace K8sConsul.Agent.Audit;

/// <summary>Whose token a request has presented.</summary>
/// <param name="Error">Why that is not known; empty if it is.</param>
internal sealed record AuditCaller(TokenIdentity Identity, string Error = "")
{
    public static readonly AuditCaller UnknownToken = new(TokenIdentity.None, "the token does not exist");

    public static readonly AuditCaller NotLookedUp = new(TokenIdentity.None, "the token could not be looked up");

    /// <param name="authorizer">Null for an unknown token. One from <c>acl.down_policy</c> names no token.</param>
    public static AuditCaller Of(Authorizer? authorizer) => authorizer switch
    {
        null => UnknownToken,
        { AccessorId.Length: 0 } => NotLookedUp,
        _ => new AuditCaller(authorizer.Identity),
    };
}
