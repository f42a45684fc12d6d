using System.Globalization;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Acl.Login;

/// <summary>The result of looking for a claim: its value, the reason why it cannot be read, or neither if it is absent.</summary>
internal readonly record struct Claim(GoJsonValue? Value, string? Fault)
{
    /// <summary>Finds a claim by name, or by JSON pointer (RFC 6901) if the name begins with a slash. A null is absent.</summary>
    public static Claim Find(GoJsonValue claims, string name)
    {
        string[] path = PathOf(claims, name);
        if (IsListedElsewhere(claims, path[0]))
        {
            return Unreadable("the provider lists it elsewhere (_claim_names, hasgroups)");
        }

        GoJsonValue found = claims;
        foreach (string step in path)
        {
            if (found.Kind is GoJsonKind.Object or GoJsonKind.Null)
            {
                found = found[step];
            }
            else if (found.Kind == GoJsonKind.Array && TryParseIndex(step, out int index))
            {
                found = index < found.Items.Count ? found.Items[index] : GoJsonValue.Null;
            }
            else
            {
                return Unreadable($"the pointer does not fit a value of type {found.GoKind}");
            }
        }

        return found.IsNull ? default : new Claim(found, Fault: null);
    }

    public static Claim Unreadable(string reason) => new(Value: null, reason);

    /// <summary>Stored mappings may also spell a plain name with the escapes of a pointer.</summary>
    private static string[] PathOf(GoJsonValue claims, string name)
    {
        if (name.StartsWith('/'))
        {
            return [.. name[1..].Split('/').Select(Unescape)];
        }

        return [claims[name].IsNull ? Unescape(name) : name];
    }

    private static string Unescape(string step) =>
        step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal);

    /// <summary>
    /// OpenID Connect Core, section 5.6.2: <c>_claim_names</c> has the claims that must be read from another source. Microsoft Entra ID
    /// does that for a person with many groups, and in some tokens writes only <c>hasgroups</c>.
    /// </summary>
    private static bool IsListedElsewhere(GoJsonValue claims, string name)
    {
        GoJsonValue names = claims["_claim_names"];
        if (!names[name].IsNull)
        {
            return true;
        }

        bool mayBeListed = names.Kind is not (GoJsonKind.Object or GoJsonKind.Null)
            || (name == "groups" && claims["hasgroups"] is { Bool: true } or { Text: "true" });
        return mayBeListed && claims[name].IsNull;
    }

    private static bool TryParseIndex(string step, out int index) =>
        int.TryParse(step, NumberStyles.None, CultureInfo.InvariantCulture, out index) && (step.Length == 1 || step[0] != '0');
}
