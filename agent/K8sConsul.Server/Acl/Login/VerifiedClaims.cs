using K8sConsul.Acl;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;

namespace K8sConsul.Server.Acl.Login;

/// <summary>What an identity provider says about a caller: the claims of a verified JWT, and those of a UserInfo response.</summary>
internal sealed record VerifiedClaims(GoJsonValue Token)
{
    /// <summary>Leaves room for the claim <c>sub</c>, which alone is unique.</summary>
    private const int NameLengthMax = 100;

    public GoJsonValue UserInfo { get; init; } = GoJsonValue.Null;

    /// <summary>Why there is no UserInfo response although one was needed. A claim that the JWT lacks is then unknown.</summary>
    public string? UserInfoFailure { get; init; }

    public bool HasAllMapped(JwtSettings settings) =>
        settings.ClaimMappings.Keys.Concat(settings.ListClaimMappings.Keys).All(name => Find(name).Value is not null);

    /// <summary>Applies the claim mappings. A mapped claim is read as it is, or is absent, or is recorded as unreadable.</summary>
    public VerifiedIdentity Identify(JwtSettings settings)
    {
        var unreadable = new Dictionary<string, string>(StringComparer.Ordinal);
        Dictionary<string, string> values = Map(settings.ClaimMappings, "value.", "a string, number or boolean", TextOf);
        Dictionary<string, IReadOnlyList<string>> lists =
            Map(settings.ListClaimMappings, "list.", "a list of strings, numbers or booleans", ListOf);
        return new VerifiedIdentity(values, lists) { Unreadable = unreadable, Subject = DescribeSubject() };

        Dictionary<string, T> Map<T>(IReadOnlyDictionary<string, string> mappings, string prefix, string type, Func<GoJsonValue, T?> read)
            where T : class
        {
            var attributes = new Dictionary<string, T>(StringComparer.Ordinal);
            foreach ((string name, string attribute) in mappings)
            {
                (GoJsonValue? value, string? fault) = Find(name);
                if (value is not null && read(value) is { } converted)
                {
                    attributes[attribute] = converted;
                }
                else if (value is not null || fault is not null)
                {
                    unreadable[prefix + attribute] = $"the claim {GoText.Quote(name)} cannot be read: {fault ?? "it is not " + type}";
                }
            }

            return attributes;
        }
    }

    /// <summary>Many providers have an opaque ID in <c>sub</c>, so a name that people know comes before it.</summary>
    private string DescribeSubject()
    {
        string email = TextClaim("email_verified") == "false" ? string.Empty : TextClaim("email");
        string name = TokenIdentity.Truncate(email.Length > 0 ? email : TextClaim("preferred_username"), NameLengthMax);
        string id = TextClaim("sub");
        if (name.Length == 0 || name == id)
        {
            return id;
        }

        return id.Length == 0 ? name : $"{name} ({id})";
    }

    private string TextClaim(string name) => Find(name).Value is { } value ? TextOf(value) ?? string.Empty : string.Empty;

    /// <summary>The JWT takes precedence. Each claim is looked up in both sources, because each may have a part of an object.</summary>
    private Claim Find(string name)
    {
        Claim signed = Claim.Find(Token, name);
        if (signed.Value is not null)
        {
            return signed;
        }

        Claim added = Claim.Find(UserInfo, name);
        if (added.Value is not null)
        {
            return added;
        }

        return (signed.Fault ?? added.Fault ?? UserInfoFailure) is { } fault ? Claim.Unreadable(fault) : default;
    }

    private static string? TextOf(GoJsonValue value) => value.Kind switch
    {
        GoJsonKind.String or GoJsonKind.Number => value.Text,
        GoJsonKind.Bool => value.Bool ? "true" : "false",
        _ => null,
    };

    /// <summary>Providers write a list with one member as that member.</summary>
    private static IReadOnlyList<string>? ListOf(GoJsonValue value)
    {
        IReadOnlyList<GoJsonValue> items = value.Kind == GoJsonKind.Array ? value.Items : [value];
        string[] texts = [.. items.Select(TextOf).OfType<string>()];
        return texts.Length == items.Count ? texts : null;
    }
}
