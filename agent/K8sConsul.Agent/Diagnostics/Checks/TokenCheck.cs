using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Whether ACL tokens are about to expire. Tokens from a login do not count, because their holders log in again.</summary>
internal static class TokenCheck
{
    private static readonly TimeSpan _horizon = TimeSpan.FromDays(7);

    public static PartStatus Run(Observations seen)
    {
        if (!seen.Tokens.HasValue)
        {
            return seen.MayHaveAcls ? PartStatus.Unseen(seen.Tokens.Gap) : new PartStatus(seen.Tokens.Gap.Reason, [], Gap: null);
        }

        List<(AclToken Token, DateTimeOffset End, Severity Severity)> expiring = [];
        foreach (AclToken token in seen.Tokens.Value.Where(static token => string.IsNullOrEmpty(token.AuthMethod)))
        {
            if (JsonFields.TimeOf(token.ExpirationTime) is { Year: > 1 } end
                && SeverityOf(JsonFields.TimeOf(token.CreateTime) ?? default, end, seen.Now) is not Severity.Well and var severity)
            {
                expiring.Add((token, end, severity));
            }
        }

        if (expiring.Count == 0)
        {
            return new PartStatus("none expires within 7 days", [], seen.Tokens.Gap);
        }

        (AclToken first, DateTimeOffset firstEnd, Severity worst) =
            expiring.MinBy(static one => (one.Severity != Severity.Degraded, one.End));
        string count = Phrases.Count(expiring.Count, "token expires", "tokens expire");
        var problem = new Problem(
            "token-expiry",
            worst,
            $"{count} within 7 days.",
            $"Token {first.AccessorID} (\"{first.Description}\") expires in {Phrases.Duration(firstEnd - seen.Now)}.",
            "If the token is still in use, create a new one and give it to its holder. \"consul acl token list\" shows all.");
        return new PartStatus($"{count} within 7 days", [problem], seen.Tokens.Gap);
    }

    /// <summary>A token that was created to last for a few days is meant to expire. If an agent still needs it, its jobs fail.</summary>
    private static Severity SeverityOf(DateTimeOffset start, DateTimeOffset end, DateTimeOffset now) =>
        end - start <= _horizon && end - now < _horizon ? Severity.Notice : Expiry.Of(start, end, now, _horizon);
}
