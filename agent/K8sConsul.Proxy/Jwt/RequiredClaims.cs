using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Jwt;

/// <summary>Compares a token's claims with one that an intention or a route requires.</summary>
internal static class RequiredClaims
{
    public static bool Has(GoJsonValue claims, JwtClaim required)
    {
        GoJsonValue claim = claims;
        foreach (string name in required.Path)
        {
            claim = claim[name];
        }

        // OAuth's scope is one string with spaces (RFC 8693 §4.2), which some providers name scp.
        bool hasWords = required.Path is ["scope" or "scp"];
        IReadOnlyList<GoJsonValue> values = claim.Kind == GoJsonKind.Array ? claim.Items : [claim];
        return values.Any(value => Matches(value, required.Value, hasWords));
    }

    private static bool Matches(GoJsonValue value, string required, bool hasWords) => value.Kind switch
    {
        GoJsonKind.String => value.Text == required || (hasWords && HasWord(value.Text, required)),
        GoJsonKind.Number => value.Text == required,
        GoJsonKind.Bool => required == (value.Bool ? "true" : "false"),
        _ => false,
    };

    private static bool HasWord(ReadOnlySpan<char> text, string word)
    {
        foreach (Range range in text.Split(' '))
        {
            if (word.Length > 0 && text[range].SequenceEqual(word))
            {
                return true;
            }
        }

        return false;
    }
}
