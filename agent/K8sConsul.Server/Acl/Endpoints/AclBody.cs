using System.Globalization;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>The token fields that a client sends. The server sets the rest of the record.</summary>
/// <param name="Token">Its IDs are empty if the request gives none.</param>
/// <param name="Lifetime">The time from now until the token expires; zero if no TTL is given.</param>
internal readonly record struct TokenInput(TokenRecord Token, TimeSpan Lifetime);

/// <summary>
/// Decodes the request bodies of <c>/v1/acl/…</c>. An unknown field, such as one of a later Consul release, is refused unless its value is
/// empty.
/// </summary>
internal static class AclBody
{
    /// <exception cref="GoJsonException">The body is invalid. The message matches that of Go's decoder.</exception>
    public static TokenInput Token(ReadOnlySpan<byte> body)
    {
        var token = new TokenRecord { AccessorId = string.Empty, SecretId = string.Empty };
        TimeSpan lifetime = TimeSpan.Zero;
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.ACLToken").Members)
        {
            switch (name.ToLowerInvariant())
            {
                case "accessorid":
                    token = token with { AccessorId = JsonDecode.Text(value, "ACLToken.AccessorID") };
                    break;
                case "secretid":
                    token = token with { SecretId = JsonDecode.Text(value, "ACLToken.SecretID") };
                    break;
                case "roles":
                    token = token with { Roles = Links(value, "ACLToken.Roles") };
                    break;
                case "rules":
                    token = token with { LegacyRules = JsonDecode.Text(value, "ACLToken.Rules") };
                    break;
                case "local":
                    token = token with { Local = JsonDecode.Bool(value, "ACLToken.Local") };
                    break;
                case "authmethod":
                    token = token with { AuthMethod = JsonDecode.Text(value, "ACLToken.AuthMethod") };
                    break;
                case "expirationtime":
                    DateTimeOffset? end = Time(value, "ACLToken.ExpirationTime");
                    token = token with { ExpirationTime = end?.ToUniversalTime(), ExpirationOffsetMinutes = end?.TotalOffsetMinutes ?? 0 };
                    break;
                case "expirationttl":
                    lifetime = JsonDecode.Duration(value, "ACLToken.ExpirationTTL");
                    break;
                case "createtime":
                    _ = Time(value, "ACLToken.CreateTime");
                    break;
                default:
                    token = Grant(token, name, value);
                    break;
            }
        }

        return new TokenInput(token, lifetime);
    }

    /// <summary>Decodes a token in the format of <see cref="AclJson.WriteLegacyToken"/>. The server sets the accessor ID.</summary>
    /// <param name="body">May be empty, which means a token of type <c>client</c> without rules.</param>
    /// <exception cref="GoJsonException">The body is invalid. The message matches that of Go's decoder.</exception>
    public static TokenRecord LegacyToken(ReadOnlySpan<byte> body)
    {
        var token = new TokenRecord { AccessorId = string.Empty, SecretId = string.Empty, LegacyType = TokenRecord.ClientType };
        if (body.IsEmpty)
        {
            return token;
        }

        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.ACL").Members)
        {
            token = name.ToLowerInvariant() switch
            {
                "id" => token with { SecretId = JsonDecode.Text(value, "ACL.ID") },
                "name" => token with { Description = JsonDecode.Text(value, "ACL.Name") },
                "type" => value.IsNull ? token : token with { LegacyType = JsonDecode.Text(value, "ACL.Type") },
                "rules" => token with { LegacyRules = JsonDecode.Text(value, "ACL.Rules") },
                _ => IgnoreOrRefuseField(token, name, value),
            };
        }

        return token;
    }

    /// <exception cref="GoJsonException">The body is invalid. The message matches that of Go's decoder.</exception>
    public static PolicyRecord Policy(ReadOnlySpan<byte> body)
    {
        var policy = new PolicyRecord { Id = string.Empty, Name = string.Empty };
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.ACLPolicy").Members)
        {
            policy = name.ToLowerInvariant() switch
            {
                "id" => policy with { Id = JsonDecode.Text(value, "ACLPolicy.ID") },
                "name" => policy with { Name = JsonDecode.Text(value, "ACLPolicy.Name") },
                "description" => policy with { Description = JsonDecode.Text(value, "ACLPolicy.Description") },
                "rules" => policy with { Rules = JsonDecode.Text(value, "ACLPolicy.Rules") },
                "datacenters" => policy with { Datacenters = JsonDecode.Texts(value, "ACLPolicy.Datacenters") },
                _ => IgnoreOrRefuseField(policy, name, value),
            };
        }

        return policy;
    }

    /// <exception cref="GoJsonException">The body is invalid. The message matches that of Go's decoder.</exception>
    public static RoleRecord Role(ReadOnlySpan<byte> body)
    {
        var role = new RoleRecord { Id = string.Empty, Name = string.Empty };
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.ACLRole").Members)
        {
            role = name.ToLowerInvariant() switch
            {
                "id" => role with { Id = JsonDecode.Text(value, "ACLRole.ID") },
                "name" => role with { Name = JsonDecode.Text(value, "ACLRole.Name") },
                _ => Grant(role, name, value),
            };
        }

        return role;
    }

    /// <summary>Decodes the variables of a templated policy.</summary>
    /// <returns>The value of <c>Name</c>, which is the only variable; empty if it is not given.</returns>
    /// <exception cref="GoJsonException">The body is invalid. The message matches that of Go's decoder.</exception>
    public static string TemplateVariables(ReadOnlySpan<byte> body) =>
        TemplateVariables(JsonDecode.Object(body, "structs.ACLTemplatedPolicyVariables"));

    /// <summary>
    /// Ignores empty fields, and the fields that the server sets, which clients send back with a record that they have read. Refuses any
    /// other field.
    /// </summary>
    public static T IgnoreOrRefuseField<T>(T unchanged, string name, GoJsonValue value) => name.ToLowerInvariant() switch
    {
        "hash" or "createindex" or "modifyindex" or "namespace" or "partition" => unchanged,
        _ when IsEmpty(value) => unchanged,
        _ => throw JsonDecode.Unknown(name),
    };

    private static T Grant<T>(T grant, string name, GoJsonValue value)
        where T : GrantRecord => name.ToLowerInvariant() switch
        {
            "description" => grant with { Description = JsonDecode.Text(value, "Description") },
            "policies" => grant with { Policies = Links(value, "Policies") },
            "serviceidentities" => grant with { ServiceIdentities = [.. JsonDecode.List(value, "ServiceIdentities", "[]*structs.ACLServiceIdentity").Select(ServiceIdentity)] },
            "nodeidentities" => grant with { NodeIdentities = [.. JsonDecode.List(value, "NodeIdentities", "[]*structs.ACLNodeIdentity").Select(NodeIdentity)] },
            "templatedpolicies" => grant with { TemplatedPolicies = [.. JsonDecode.List(value, "TemplatedPolicies", "[]*structs.ACLTemplatedPolicy").Select(TemplatedPolicy)] },
            _ => IgnoreOrRefuseField(grant, name, value),
        };

    private static AclLink[] Links(GoJsonValue value, string field) =>
        [.. JsonDecode.List(value, field, "[]structs.ACLTokenPolicyLink").Select(item =>
        {
            var link = new AclLink(string.Empty, string.Empty);
            foreach ((string name, GoJsonValue member) in JsonDecode.Members(item, field, "structs.ACLTokenPolicyLink"))
            {
                link = name.ToLowerInvariant() switch
                {
                    "id" => link with { Id = JsonDecode.Text(member, field + ".ID") },
                    "name" => link with { Name = JsonDecode.Text(member, field + ".Name") },
                    _ => IgnoreOrRefuseField(link, name, member),
                };
            }

            return link;
        })];

    private static ServiceIdentity ServiceIdentity(GoJsonValue value)
    {
        var identity = new ServiceIdentity(string.Empty, []);
        foreach ((string name, GoJsonValue member) in JsonDecode.Members(value, "ServiceIdentities", "structs.ACLServiceIdentity"))
        {
            identity = name.ToLowerInvariant() switch
            {
                "servicename" => identity with { ServiceName = JsonDecode.Text(member, "ServiceIdentities.ServiceName") },
                "datacenters" => identity with { Datacenters = JsonDecode.Texts(member, "ServiceIdentities.Datacenters") },
                _ => IgnoreOrRefuseField(identity, name, member),
            };
        }

        return identity;
    }

    private static NodeIdentity NodeIdentity(GoJsonValue value)
    {
        var identity = new NodeIdentity(string.Empty, string.Empty);
        foreach ((string name, GoJsonValue member) in JsonDecode.Members(value, "NodeIdentities", "structs.ACLNodeIdentity"))
        {
            identity = name.ToLowerInvariant() switch
            {
                "nodename" => identity with { NodeName = JsonDecode.Text(member, "NodeIdentities.NodeName") },
                "datacenter" => identity with { Datacenter = JsonDecode.Text(member, "NodeIdentities.Datacenter") },
                _ => IgnoreOrRefuseField(identity, name, member),
            };
        }

        return identity;
    }

    private static TemplatedPolicy TemplatedPolicy(GoJsonValue value)
    {
        var policy = new TemplatedPolicy(string.Empty, string.Empty, []);
        foreach ((string name, GoJsonValue member) in JsonDecode.Members(value, "TemplatedPolicies", "structs.ACLTemplatedPolicy"))
        {
            policy = name.ToLowerInvariant() switch
            {
                "templatename" => policy with { TemplateName = JsonDecode.Text(member, "TemplatedPolicies.TemplateName") },
                "templateid" => policy,
                "templatevariables" => policy with { Variable = TemplateVariables(member) },
                "datacenters" => policy with { Datacenters = JsonDecode.Texts(member, "TemplatedPolicies.Datacenters") },
                _ => IgnoreOrRefuseField(policy, name, member),
            };
        }

        return policy;
    }

    /// <inheritdoc cref="TemplateVariables(ReadOnlySpan{byte})"/>
    public static string TemplateVariables(GoJsonValue value)
    {
        string variable = string.Empty;
        foreach ((string name, GoJsonValue member) in JsonDecode.Members(value, "TemplateVariables", "structs.ACLTemplatedPolicyVariables"))
        {
            variable = string.Equals(name, "Name", StringComparison.OrdinalIgnoreCase) ? JsonDecode.Text(member, "TemplateVariables.Name") : IgnoreOrRefuseField(variable, name, member);
        }

        return variable;
    }

    private static DateTimeOffset? Time(GoJsonValue value, string field)
    {
        string text = JsonDecode.Text(value, field);
        if (text.Length == 0)
        {
            return null;
        }

        // Go's zero time means that no time is set.
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? time.Year > 1 ? time : null
            : throw new GoJsonException($"parsing time \"{text}\" as \"2006-01-02T15:04:05Z07:00\": cannot parse");
    }

    public static bool IsEmpty(GoJsonValue value) => value.Kind switch
    {
        GoJsonKind.Null => true,
        GoJsonKind.String => value.Text.Length == 0,
        GoJsonKind.Array => value.Items.Count == 0,
        GoJsonKind.Object => value.Members.Count == 0,
        GoJsonKind.Bool => !value.Bool,
        _ => value.Text == "0",
    };
}
