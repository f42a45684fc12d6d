using K8sConsul.Acl;

namespace K8sConsul.Agent.Audit;

/// <summary>How a request has ended.</summary>
/// <param name="IsAborted">The caller has not got a whole response. A write may still have taken effect.</param>
/// <param name="Token">The token that the request created or changed, or the subject of a login that was denied.</param>
internal sealed record AuditOutcome(DateTimeOffset Time, int Status, bool IsAborted, TokenIdentity? Token)
{
    /// <summary>Stands for the status of a request that ended before it had one, as in nginx.</summary>
    public const int NoStatus = 499;
}
