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
    /// <exception cref="ApiRefusedException">500: the selector is invalid, or its result depends on an unreadable attribute.</exception>
    public bool Matches(VerifiedIdentity identity, string selector) => selector.Length == 0 || Compile(selector)(identity);

    /// <summary>Replaces <c>${variables}</c> by their values; one that the identity lacks is empty.</summary>
    /// <exception cref="ApiRefusedException">500: a variable is unknown, or unreadable.</exception>
    public string Fill(VerifiedIdentity identity, string template) => Template.Replace(template, variable =>
    {
        if (!Variables.Contains(variable, StringComparer.Ordinal))
        {
            return null;
        }

        RefuseUnreadable(identity.Unreadable.GetValueOrDefault(variable));
        return identity.Values.GetValueOrDefault(variable.Split('.', 2)[1], string.Empty);
    });

    /// <exception cref="ApiRefusedException">500: the selector is invalid for this method.</exception>
    public Predicate<VerifiedIdentity> Compile(string selector)
    {
        if (FilterExpression.TryParse(selector, out FilterExpression? expression, out string? error))
        {
            foreach (FilterSchema<VerifiedIdentity> schema in Schemas)
            {
                if (expression.TryBind(schema, out Predicate<VerifiedIdentity>? matches, out error))
                {
                    return identity =>
                    {
                        RefuseUnreadable(FindFault(expression, schema, identity));
                        return matches(identity);
                    };
                }
            }
        }

        throw InvalidSelector(error);
    }

    /// <summary>Checks a selector before it is stored. Servers of earlier releases must be able to compile it too.</summary>
    /// <exception cref="ApiRefusedException">500: the selector is invalid for this method.</exception>
    public void Validate(string selector)
    {
        _ = Compile(selector);
        if (FilterExpression.TryParse(selector, out FilterExpression? expression, out _)
            && (expression.FindCostError() ?? expression.FindCompatibilityError()) is { } error)
        {
            throw InvalidSelector(error);
        }
    }

    /// <exception cref="ApiRefusedException">403: nobody vouches for the token; 500: who should cannot be asked.</exception>
    public abstract Task<VerifiedIdentity> VerifyAsync(string bearerToken, CancellationToken cancellationToken);

    public static GoJsonValue ConfigOf(AuthMethodRecord record) =>
        record.ConfigJson.Length == 0 ? GoJsonValue.Null : GoJsonParser.Parse(Encoding.UTF8.GetBytes(record.ConfigJson));

    /// <summary>Reads the configuration of a stored or a new method.</summary>
    /// <param name="onFetchFailure">Told when the provider's keys or discovery document cannot be fetched.</param>
    /// <exception cref="ApiRefusedException">500 in Consul's words.</exception>
    public static AuthMethod Of(AuthMethodRecord record, TimeProvider time, Action<Exception>? onFetchFailure = null)
    {
        onFetchFailure ??= static _ => { };
        GoJsonValue config = ConfigOf(record);
        try
        {
            // A type that is missing from the set would be stored without a format version.
            return (AuthMethodTypes.All.Contains(record.Type) ? record.Type : null) switch
            {
                "jwt" => new JwtMethod(JwtSettings.Read(config), time, onFetchFailure),
                "oidc" => new OidcMethod(OidcSettings.Read(config), time, onFetchFailure),
                "kubernetes" => KubernetesMethod.Read(config, time),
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

    private static ApiRefusedException InvalidSelector(string? error) =>
        ApiRefusedException.Failed("invalid Binding Rule: Selector is invalid: " + error);

    private static string? FindFault(FilterExpression selector, FilterSchema<VerifiedIdentity> schema, VerifiedIdentity identity)
    {
        if (identity.Unreadable.Count == 0)
        {
            return null;
        }

        FilterTerm? undecided = selector.FindUndecided(schema, identity, term => identity.FaultOf(term) is not null);
        return undecided is null ? null : identity.FaultOf(undecided);
    }

    /// <summary>Fails the whole login. Skipping only the rule could grant more, because its policy may be one that denies.</summary>
    private static void RefuseUnreadable(string? fault)
    {
        if (fault is not null)
        {
            throw ApiRefusedException.Failed("cannot apply a binding rule: " + fault);
        }
    }
}
