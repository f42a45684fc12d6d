using System.Text.Json.Serialization.Metadata;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Api;

/// <summary><c>/v1/acl</c>. Creations take an object without ID, updates replace the one whose ID it has, deletions succeed without one.</summary>
public static class AclApi
{
    private const string AuthMethodPath = "/v1/acl/auth-method";
    private const string BindingRulePath = "/v1/acl/binding-rule";
    private const string PolicyPath = "/v1/acl/policy";
    private const string RolePath = "/v1/acl/role";
    private const string TemplatedPolicyPath = "/v1/acl/templated-policy";
    private const string TokenPath = "/v1/acl/token";

    private static ConsulJsonContext Json => ConsulJsonContext.Default;

    /// <summary>Makes the first management token; refused ever after.</summary>
    /// <param name="secret">What its secret is to be, for Consul 1.15 and later; null leaves it to the server.</param>
    public static ConsulRequest<AclToken> Bootstrap(string? secret)
    {
        return new ConsulRequest<AclToken>("PUT", "/v1/acl/bootstrap", answer => answer.RequireOk().ReadJson(Json.AclToken))
        {
            Body = secret is null ? null : ApiRequest.ToJson(new AclBootstrapRequest { BootstrapSecret = secret }, Json.AclBootstrapRequest),
        };
    }

    /// <summary>Exchanges the credentials that an auth method knows for a token.</summary>
    public static ConsulRequest<AclToken> Login(AclLogin login)
    {
        return new ConsulRequest<AclToken>("POST", "/v1/acl/login", answer => answer.RequireOk().ReadJson(Json.AclToken))
        {
            Body = ApiRequest.ToJson(login, Json.AclLogin),
        };
    }

    /// <summary>Starts a login with an auth method of type <c>oidc</c>. The result is the URL of the provider's login page.</summary>
    public static ConsulRequest<string> OidcAuthUrl(AclOidcAuthUrlRequest login)
    {
        return new ConsulRequest<string>(
            "POST",
            "/v1/acl/oidc/auth-url",
            answer => answer.RequireOk().ReadJson(Json.DictionaryStringString)?.GetValueOrDefault("AuthURL") ?? string.Empty)
        {
            Body = ApiRequest.ToJson(login, Json.AclOidcAuthUrlRequest),
        };
    }

    /// <summary>Completes a login that <see cref="OidcAuthUrl"/> has started.</summary>
    public static ConsulRequest<AclToken> OidcCallback(AclOidcCallback callback)
    {
        return new ConsulRequest<AclToken>("POST", "/v1/acl/oidc/callback", answer => answer.RequireOk().ReadJson(Json.AclToken))
        {
            Body = ApiRequest.ToJson(callback, Json.AclOidcCallback),
        };
    }

    /// <summary>Destroys the token of the request, if a login made it.</summary>
    public static ConsulRequest<Nothing> Logout()
    {
        return new ConsulRequest<Nothing>("POST", "/v1/acl/logout", ApiRequest.ReadNothing);
    }

    public static ConsulRequest<List<AclToken>> Tokens(QueryOptions? options = null)
    {
        return new ConsulRequest<List<AclToken>>("GET", "/v1/acl/tokens", ReadListing).With(options);
    }

    /// <summary>The tokens whose description contains a text. Consul, and K8sConsul before 2.1, return all tokens.</summary>
    public static ConsulRequest<List<AclToken>> TokensByDescription(string text, QueryOptions? options = null)
    {
        return Tokens(options).With("description", text);
    }

    public static ConsulRequest<AclToken> Token(string accessor, QueryOptions? options = null)
    {
        return ApiRequest.Get($"{TokenPath}/{accessor}", Json.AclToken).With(options);
    }

    /// <summary>The token with the contents of its policies and roles.</summary>
    public static ConsulRequest<AclToken> ExpandedToken(string accessor, QueryOptions? options = null)
    {
        ConsulRequest<AclToken> request = Token(accessor, options);
        request.Query.AddUnlessEmpty("expanded", "true");
        return request;
    }

    /// <summary>The token that the request carries.</summary>
    public static ConsulRequest<AclToken> OwnToken(QueryOptions? options = null)
    {
        return ApiRequest.Get(TokenPath + "/self", Json.AclToken).With(options);
    }

    /// <summary>Any token by its secret, which the request carries in the place of the client's.</summary>
    public static ConsulRequest<AclToken> TokenOfSecret(string secret, QueryOptions? options = null)
    {
        return new ConsulRequest<AclToken>("GET", TokenPath + "/self", answer => answer.RequireOk().ReadJson(Json.AclToken)) { Token = secret }.With(options);
    }

    public static ConsulRequest<AclToken> CreateToken(AclToken token)
    {
        return ApiRequest.Put(TokenPath, token, Json.AclToken, Json.AclToken);
    }

    public static ConsulRequest<AclToken> UpdateToken(AclToken token)
    {
        return ApiRequest.Put($"{TokenPath}/{token.AccessorID}", token, Json.AclToken, Json.AclToken);
    }

    public static ConsulRequest<AclToken> CloneToken(string accessor, AclTokenClone clone)
    {
        return ApiRequest.Put($"{TokenPath}/{accessor}/clone", clone, Json.AclTokenClone, Json.AclToken);
    }

    public static ConsulRequest<Nothing> DeleteToken(string accessor)
    {
        return Delete(TokenPath, accessor);
    }

    public static ConsulRequest<List<AclPolicy>> Policies(QueryOptions? options = null)
    {
        return ApiRequest.Get("/v1/acl/policies", Json.ListAclPolicy).With(options);
    }

    public static ConsulRequest<AclPolicy> Policy(string id, QueryOptions? options = null)
    {
        return ApiRequest.Get($"{PolicyPath}/{id}", Json.AclPolicy).With(options);
    }

    public static ConsulRequest<AclPolicy> CreatePolicy(AclPolicy policy)
    {
        return ApiRequest.Put(PolicyPath, policy, Json.AclPolicy, Json.AclPolicy);
    }

    public static ConsulRequest<AclPolicy> UpdatePolicy(AclPolicy policy)
    {
        return ApiRequest.Put($"{PolicyPath}/{policy.ID}", policy, Json.AclPolicy, Json.AclPolicy);
    }

    public static ConsulRequest<Nothing> DeletePolicy(string id)
    {
        return Delete(PolicyPath, id);
    }

    public static ConsulRequest<List<AclRole>> Roles(QueryOptions? options = null)
    {
        return ApiRequest.Get("/v1/acl/roles", Json.ListAclRole).With(options);
    }

    /// <summary>Null when there is no such role.</summary>
    public static ConsulRequest<AclRole?> Role(string id, QueryOptions? options = null)
    {
        return GetOrNull($"{RolePath}/{id}", Json.AclRole).With(options);
    }

    /// <inheritdoc cref="Role"/>
    public static ConsulRequest<AclRole?> RoleByName(string name, QueryOptions? options = null)
    {
        return GetOrNull($"{RolePath}/name/{name}", Json.AclRole).With(options);
    }

    public static ConsulRequest<AclRole> CreateRole(AclRole role)
    {
        return ApiRequest.Put(RolePath, role, Json.AclRole, Json.AclRole);
    }

    public static ConsulRequest<AclRole> UpdateRole(AclRole role)
    {
        return ApiRequest.Put($"{RolePath}/{role.ID}", role, Json.AclRole, Json.AclRole);
    }

    public static ConsulRequest<Nothing> DeleteRole(string id)
    {
        return Delete(RolePath, id);
    }

    public static ConsulRequest<List<AclAuthMethod>> AuthMethods(QueryOptions? options = null)
    {
        return ApiRequest.Get("/v1/acl/auth-methods", Json.ListAclAuthMethod).With(options);
    }

    /// <summary>Null when there is no such method.</summary>
    public static ConsulRequest<AclAuthMethod?> AuthMethod(string name, QueryOptions? options = null)
    {
        return GetOrNull($"{AuthMethodPath}/{name}", Json.AclAuthMethod).With(options);
    }

    public static ConsulRequest<AclAuthMethod> CreateAuthMethod(AclAuthMethod method)
    {
        return ApiRequest.Put(AuthMethodPath, method, Json.AclAuthMethod, Json.AclAuthMethod);
    }

    public static ConsulRequest<AclAuthMethod> UpdateAuthMethod(AclAuthMethod method)
    {
        return ApiRequest.Put($"{AuthMethodPath}/{method.Name}", method, Json.AclAuthMethod, Json.AclAuthMethod);
    }

    /// <summary>With its binding rules and tokens.</summary>
    public static ConsulRequest<Nothing> DeleteAuthMethod(string name)
    {
        return Delete(AuthMethodPath, name);
    }

    /// <param name="authMethod">Only its rules; empty for all.</param>
    /// <param name="options">Of the read.</param>
    public static ConsulRequest<List<AclBindingRule>> BindingRules(string authMethod, QueryOptions? options = null)
    {
        return ApiRequest.Get("/v1/acl/binding-rules", Json.ListAclBindingRule).With("authmethod", authMethod).With(options);
    }

    /// <summary>Null when there is no such rule.</summary>
    public static ConsulRequest<AclBindingRule?> BindingRule(string id, QueryOptions? options = null)
    {
        return GetOrNull($"{BindingRulePath}/{id}", Json.AclBindingRule).With(options);
    }

    public static ConsulRequest<AclBindingRule> CreateBindingRule(AclBindingRule rule)
    {
        return ApiRequest.Put(BindingRulePath, rule, Json.AclBindingRule, Json.AclBindingRule);
    }

    public static ConsulRequest<AclBindingRule> UpdateBindingRule(AclBindingRule rule)
    {
        return ApiRequest.Put($"{BindingRulePath}/{rule.ID}", rule, Json.AclBindingRule, Json.AclBindingRule);
    }

    public static ConsulRequest<Nothing> DeleteBindingRule(string id)
    {
        return Delete(BindingRulePath, id);
    }

    /// <summary>By their names.</summary>
    public static ConsulRequest<Dictionary<string, AclPolicyTemplate>> PolicyTemplates(QueryOptions? options = null)
    {
        return ApiRequest.Get("/v1/acl/templated-policies", Json.DictionaryStringAclPolicyTemplate).With(options);
    }

    /// <returns>Null when there is none with the name.</returns>
    public static ConsulRequest<AclPolicyTemplate?> PolicyTemplate(string name, QueryOptions? options = null)
    {
        return GetOrNull($"{TemplatedPolicyPath}/name/{name}", Json.AclPolicyTemplate).With(options);
    }

    /// <summary>The policy that a template becomes with its variables.</summary>
    public static ConsulRequest<AclPolicy> PreviewTemplatedPolicy(AclTemplatedPolicy policy)
    {
        return new ConsulRequest<AclPolicy>("POST", $"{TemplatedPolicyPath}/preview/{policy.TemplateName}", answer => answer.RequireOk().ReadJson(Json.AclPolicy))
        {
            Body = ApiRequest.ToJson(policy.TemplateVariables ?? new AclTemplateVariables(), Json.AclTemplateVariables),
        };
    }

    /// <summary>The API leaves out that a token is no legacy one.</summary>
    private static List<AclToken> ReadListing(ConsulAnswer answer)
    {
        List<AclToken> tokens = answer.RequireOk().ReadJson(Json.ListAclToken);
        foreach (AclToken token in tokens)
        {
            token.Legacy ??= false;
        }

        return tokens;
    }

    private static ConsulRequest<Nothing> Delete(string path, string id)
    {
        return new ConsulRequest<Nothing>("DELETE", $"{path}/{id}", ApiRequest.ReadNothing);
    }

    private static ConsulRequest<T?> GetOrNull<T>(string path, JsonTypeInfo<T> type)
        where T : class
    {
        return new ConsulRequest<T?>("GET", path, answer => answer.StatusCode == 404 ? null : answer.RequireOk().ReadJson(type));
    }
}
