using System.Globalization;
using K8sConsul.State.Records;

namespace K8sConsul.State.Joining;

public enum JoinOutcome
{
    Refused,

    /// <summary>The machine has been enrolled by this very request, and has lost the reply. Nothing changes.</summary>
    Repeated,

    /// <summary>The machine has the name already. It keeps its ACL token, and a use is counted.</summary>
    Renewed,

    /// <summary>The machine gets the name and a new ACL token. The token of a former holder is deleted, and a use is counted.</summary>
    Enrolled,
}

/// <param name="Reason">Why the machine is refused; null for the other outcomes.</param>
public readonly record struct JoinVerdict(JoinOutcome Outcome, string? Reason = null);

/// <summary>What the state has under the name that a machine asks for, regardless of case.</summary>
/// <param name="HasAclToken">Whether there is an enrolment whose ACL token still exists. One without it holds no name.</param>
/// <param name="SerfHealth">The status of the node's check of that name; null without one.</param>
public readonly record struct NameHolder(EnrolmentRecord? Enrolment, bool HasAclToken, bool IsInCatalog, string? SerfHealth);

/// <summary>Decides whether a machine may join. The leader asks before it proposes, and every replica again when it applies.</summary>
public static class EnrolmentRule
{
    public const string UnknownToken =
        "the join token is unknown: it was deleted, it expired more than a day ago, or a snapshot was restored";

    /// <param name="token">The one with the application's ID; null if there is none.</param>
    public static JoinVerdict Decide(JoinApplication application, JoinTokenRecord? token, NameHolder holder)
    {
        // Only the holder of the secret learns anything about the token or the name.
        if (token is null || token.SecretHash != application.SecretHash || token.Role != application.Role)
        {
            return Refuse(UnknownToken);
        }

        if (token.IsExpiredAt(application.Time))
        {
            return Refuse(string.Create(CultureInfo.InvariantCulture, $"the join token expired at {token.ExpirationTime.UtcDateTime:s}Z"));
        }

        EnrolmentRecord? own = FindOwnEnrolment(application, holder);
        if (own is not null && own.JoinTokenId == token.Id && own.AttemptHash == application.AttemptHash)
        {
            return new JoinVerdict(JoinOutcome.Repeated);
        }

        if (token.IsSpent)
        {
            return Refuse("the join token has been used already");
        }

        if (FindNameError(application.Node, token) is { } error)
        {
            return Refuse(error);
        }

        if (own is not null)
        {
            return new JoinVerdict(JoinOutcome.Renewed);
        }

        string role = token.Role == JoinRoles.Server ? "-server " : string.Empty;
        return MayTake(application, token, holder)
            ? new JoinVerdict(JoinOutcome.Enrolled)
            : Refuse(
                $"the name {application.Node} is taken. Choose another with -node, or if this machine succeeds that node, "
                + $"create a token with {role}-replace {application.Node}");
    }

    /// <summary>The spelling must be the same, because the rules of the ACL token are case-sensitive.</summary>
    private static EnrolmentRecord? FindOwnEnrolment(JoinApplication application, NameHolder holder)
    {
        if (holder is not { Enrolment: { } enrolment, HasAclToken: true } || enrolment.Node != application.Node)
        {
            return null;
        }

        return enrolment.AttemptHash == application.AttemptHash || enrolment.AccessorId == application.OwnerAccessorId ? enrolment : null;
    }

    private static string? FindNameError(string node, JoinTokenRecord token)
    {
        if (JoinTokenRules.FindNameError(node) is { } error)
        {
            return error;
        }

        if (token.Replace.Length > 0 && !string.Equals(node, token.Replace, StringComparison.OrdinalIgnoreCase))
        {
            return $"the join token is only for the name {token.Replace}";
        }

        return node.StartsWith(token.Prefix, StringComparison.Ordinal)
            ? null
            : $"the join token is only for names that begin with {token.Prefix}";
    }

    private static bool MayTake(JoinApplication application, JoinTokenRecord token, NameHolder holder)
    {
        if (holder is { HasAclToken: false, IsInCatalog: false } || token.Replace.Length > 0 || application.OwnerAccessorId.Length > 0)
        {
            return true;
        }

        bool isGone = !holder.IsInCatalog || holder.SerfHealth == CheckStatus.Critical;
        return isGone && holder.Enrolment is { IsTransient: true, HasJoined: true } former && former.JoinTokenId == token.Id;
    }

    private static JoinVerdict Refuse(string reason) => new(JoinOutcome.Refused, reason);
}
