using K8sConsul.Go;

namespace K8sConsul.State.Joining;

/// <summary>Which join tokens and node names may exist.</summary>
public static class JoinTokenRules
{
    public const int TokensMax = 1000;
    public const int UsesMax = 10_000;
    public const int DescriptionLengthMax = 256;

    /// <summary>Gossip's limit for the name of a member.</summary>
    public const int NameLengthMax = 128;

    public static readonly TimeSpan DefaultTtl = TimeSpan.FromHours(1);
    public static readonly TimeSpan ClientTtlMax = TimeSpan.FromDays(90);
    public static readonly TimeSpan ServerTtlMax = TimeSpan.FromDays(1);

    /// <summary>An expired token is kept this long, so that a late machine is told why it is refused.</summary>
    public static readonly TimeSpan KeptAfterExpiry = TimeSpan.FromDays(1);

    private static readonly TimeSpan _noticeMax = TimeSpan.FromDays(14);

    /// <returns>Why a token with this lifetime may not be created, or null.</returns>
    public static string? FindTtlError(string role, TimeSpan ttl)
    {
        TimeSpan longest = role == JoinRoles.Server ? ServerTtlMax : ClientTtlMax;
        return ttl > TimeSpan.Zero && ttl <= longest
            ? null
            : $"the TTL of a {role} token must be positive, and at most {GoDuration.Format(longest)}";
    }

    /// <returns>Why the token may not be created, or null. Its times are not checked.</returns>
    public static string? FindError(JoinTokenRecord token) => token switch
    {
        { Role: not (JoinRoles.Client or JoinRoles.Server) } => "the role must be client or server",
        { Description.Length: > DescriptionLengthMax } => $"the description has more than {DescriptionLengthMax} characters",
        { UsesMax: < 0 or > UsesMax } => $"the number of uses must be between 1 and {UsesMax}",
        { Role: JoinRoles.Server, UsesMax: not 1 } => "a server token has exactly one use",
        { Replace.Length: > 0, UsesMax: not 1 } => "a token that replaces a node has exactly one use",
        { Replace.Length: > 0, Prefix.Length: > 0 } => "a token that replaces a node cannot have a prefix",
        { IsReusable: true, Prefix.Length: 0 } => "a reusable token needs a prefix for the names of its machines",
        { Replace.Length: > 0 } => FindNameError(token.Replace),
        { Prefix.Length: > 0 } => FindNameError(token.Prefix),
        _ => null,
    };

    /// <summary>Host names pass. Other characters are refused, because they could make two names look alike, or fold into one.</summary>
    public static string? FindNameError(string name)
    {
        bool isValid = name.Length is > 0 and <= NameLengthMax
            && char.IsAsciiLetterOrDigit(name[0])
            && name.All(static character => char.IsAsciiLetterOrDigit(character) || character is '-' or '_' or '.');
        return isValid
            ? null
            : $"a node name has at most {NameLengthMax} letters, digits, hyphens, underscores and dots, and begins with a letter or digit";
    }

    /// <summary>
    /// The reusable tokens that are in the last quarter of their lives, or in their last two weeks if that is shorter, or have expired.
    /// One is left out if a token for the same names lasts longer.
    /// </summary>
    public static IEnumerable<JoinTokenRecord> DueForRenewal(IEnumerable<JoinTokenRecord> tokens, DateTimeOffset now) => tokens
        .Where(static token => token.IsReusable)
        .GroupBy(static token => token.Prefix, StringComparer.Ordinal)
        .Select(static same => same.MaxBy(static token => token.ExpirationTime)!)
        .Where(token => token.ExpirationTime - now <= NoticeOf(token));

    private static TimeSpan NoticeOf(JoinTokenRecord token)
    {
        TimeSpan quarter = (token.ExpirationTime - token.CreateTime) / 4;
        return quarter < _noticeMax ? quarter : _noticeMax;
    }
}
