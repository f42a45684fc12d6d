using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Filter;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Login;

/// <summary>Asks somebody else who the bearer of a token is.</summary>
internal abstract class AuthMethod
{
    /// <summary>The variables that a bind name may use, such as <c>value.team</c>.</summary>
    public abstract IReadOnlyList<string> Variables { get; }

    /// <summary>What selectors may refer to. The first schema that fits a selector is used.</summary>
    public abstract IEnumerable<FilterSchema<VerifiedIdentity>> Schemas { get; }

    /// <summary>Whether the selector of a binding rule matches; an empty one matches everybody.</summary>
    public bool Matches(VerifiedIdentity identity, string selector) => selector.Length == 0 || Compile(selector)(identity);

    /// <summary>Replaces <c>${variables}</c> by their values; one that the identity lacks is empty.</summary>
    public string Fill(VerifiedIdentity identity, string template) => Template.Replace(
        template,
        variable => Variables.Contains(variable, StringComparer.Ordinal)
            ? identity.Values.GetValueOrDefault(variable.Split('.', 2)[1], string.Empty)
            : null);

    /// <exception cref="ApiRefusedException">500: the selector is invalid for this method.</exception>
    public Predicate<VerifiedIdentity> Compile(string selector)
    {
        if (FilterExpression.TryParse(selector, out FilterExpression? expression, out string? error))
        {
            foreach (FilterSchema<VerifiedIdentity> schema in Schemas)
            {
                if (expression.TryBind(schema, out Predicate<VerifiedIdentity>? matches, out error))
                {
                    return matches;
                }
            }
        }

        throw ApiRefusedException.Failed("invalid Binding Rule: Selector is invalid: " + error);
    }

    /// <exception cref="ApiRefusedException">403: nobody vouches for the token; 500: who should cannot be asked.</exception>
    public abstract Task<VerifiedIdentity> VerifyAsync(string bearerToken, CancellationToken cancellationToken);

    public static GoJsonValue ConfigOf(AuthMethodRecord record) =>
        record.ConfigJson.Length == 0 ? GoJsonValue.Null : GoJsonParser.Parse(Encoding.UTF8.GetBytes(record.ConfigJson));

    /// <summary>Reads the configuration of a stored or a new method.</summary>
    /// <exception cref="ApiRefusedException">500 in Consul's words.</exception>
    public static AuthMethod Of(AuthMethodRecord record, TimeProvider time)
    {
        GoJsonValue config = ConfigOf(record);
        try
        {
            // A type that is missing from the set would be stored without a format version.
            return (AuthMethodTypes.All.Contains(record.Type) ? record.Type : null) switch
            {
                "jwt" => new JwtMethod(JwtSettings.Read(config), time),
                "oidc" => new OidcMethod(OidcSettings.Read(config), time),
                "kubernetes" => KubernetesMethod.Read(config),
                _ => throw ApiRefusedException.Failed(
                    $"Invalid Auth Method: Type should be one of: [{string.Join(' ', AuthMethodTypes.All.Names)}]"),
            };
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.Failed(
                "Invalid Auth Method: error decoding config: " + error.Message,
                error.UnknownField is null ? RefusalCode.None : RefusalCode.UnknownField);
        }
    }
}
