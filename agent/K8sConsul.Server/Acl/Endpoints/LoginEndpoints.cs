using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.Acl.Login;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>
/// <c>/v1/acl/login</c> and <c>logout</c>. A caller whom an auth method verifies gets a token with the permissions that the method's
/// binding rules grant.
/// </summary>
internal sealed class LoginEndpoints(
    StateReader reader, ICommandLog log, TokenAuthorizers authorizers, AuthMethodCache methods, string datacenter, TimeProvider time)
{
    internal async ValueTask<ApiResponse> LoginAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        (string methodName, string bearer, StringMap? meta) = Decode(request);
        AuthMethodRecord record = reader.Current.AclAuthMethod(methodName).Method ?? throw AclDenial.UnknownToken;
        AuthMethod method = methods.Get(record);
        VerifiedIdentity identity = await method.VerifyAsync(bearer, cancellationToken).ConfigureAwait(false);
        return await IssueAsync(request, record, method, identity, Describe("token created via login", meta)).ConfigureAwait(false);
    }

    /// <summary>Creates the token of a verified identity, and responds with it.</summary>
    internal async ValueTask<ApiResponse> IssueAsync(
        ApiRequest request, AuthMethodRecord record, AuthMethod method, VerifiedIdentity identity, string description)
    {
        // The provider may take seconds. A method or a binding rule that was deleted meanwhile must not grant anything.
        StateSnapshot state = reader.Current;
        if (state.AclAuthMethod(record.Name).Method?.CreateIndex != record.CreateIndex)
        {
            throw AclDenial.UnknownToken;
        }

        DateTimeOffset now = time.GetUtcNow();
        TokenIdentity verified = TokenIdentity.None with { AuthMethod = record.Name, Subject = identity.Subject };
        bool isLocal = record.TokenLocality != "global";
        TokenRecord token = Bind(state, method, identity, new TokenRecord
        {
            AccessorId = Uuid.Create(),
            SecretId = Uuid.Create(),
            Description = description,
            Local = isLocal,
            AuthMethod = record.Name,

            // A login must not be what ends a cluster's way back to release 2.2.
            Subject = isLocal && state.Knows(FormatVersion.Release23) ? verified.Subject : string.Empty,
            CreateTime = now,
            ExpirationTime = record.MaxTokenTtl > TimeSpan.Zero ? now + record.MaxTokenTtl : null,
        });
        if (token is { Policies: [], Roles: [], ServiceIdentities: [], NodeIdentities: [], TemplatedPolicies: [] })
        {
            return AclDenial.Deny().ToResponse().WithToken(verified);
        }

        await AclRequests.StoreAsync(log, AclContents.Hashed(token)).ConfigureAwait(false);
        TokenRecord stored = reader.Current.AclToken(token.AccessorId).Token ?? token;
        return ApiResponse.Json(request, json => AclJson.WriteToken(json, stored, stored.SecretId))
            .WithToken(verified with { AccessorId = stored.AccessorId });
    }

    /// <summary>Deletes the request's token. Only a token that a login created can be deleted this way.</summary>
    internal ValueTask<ApiResponse> LogoutAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Token.Length == 0)
        {
            throw AclDenial.UnknownToken;
        }

        // A secondary datacenter has at most a copy of a global token, and deleting the copy would leave the token valid.
        TokenRecord? found = authorizers.FindToken(reader.Current, request.Token);
        if (authorizers.Options.HasPrimaryElsewhere && found is not { Local: true })
        {
            return ValueTask.FromResult(ApiResponse.ForwardTo(authorizers.Options.PrimaryDatacenter));
        }

        TokenRecord token = found ?? throw AclDenial.UnknownToken;
        return token.AuthMethod.Length == 0
            ? throw AclDenial.Deny()
            : AclRequests.DeleteAsync(log, request, CommandType.AclTokenDelete, token.AccessorId);
    }

    /// <summary>
    /// Adds the grant of each matching binding rule to the token. A rule that names a missing policy, role or template adds nothing.
    /// </summary>
    private TokenRecord Bind(StateSnapshot state, AuthMethod method, VerifiedIdentity identity, TokenRecord token)
    {
        foreach (BindingRuleRecord rule in state.AclBindingRules().Rules.Where(rule =>
            string.Equals(rule.AuthMethod, token.AuthMethod, StringComparison.OrdinalIgnoreCase) && method.Matches(identity, rule.Selector)))
        {
            string name = method.Fill(identity, rule.BindName);
            token = rule.BindType switch
            {
                "service" => token with { ServiceIdentities = [.. token.ServiceIdentities, new ServiceIdentity(name, [])] },
                "node" => token with { NodeIdentities = [.. token.NodeIdentities, new NodeIdentity(name, datacenter)] },
                BindingRuleRecord.TemplatedPolicyType when PolicyTemplate.Find(name) is not null =>
                    token with { TemplatedPolicies = [.. token.TemplatedPolicies, new TemplatedPolicy(name, method.Fill(identity, rule.BindVariable), [])] },
                "role" when state.AclRoleByName(name).Role is { } role => token with { Roles = [.. token.Roles, new AclLink(role.Id, role.Name)] },
                BindingRuleRecord.PolicyType when state.AclPolicyByName(name).Policy is { } policy =>
                    token with { Policies = [.. token.Policies, new AclLink(policy.Id, policy.Name)] },
                _ => token,
            };
        }

        return AclNames.Resolve(state, token, "token");
    }

    /// <summary>The description of a login's token.</summary>
    internal static string Describe(string origin, StringMap? meta) => meta is { Count: > 0 } ? $"{origin}: {TextOf(meta)}" : origin;

    private static string TextOf(StringMap meta)
    {
        using var buffer = new PooledBuffer();
        RecordJson.WriteMap(new GoJsonWriter(buffer, pretty: false), meta);
        return System.Text.Encoding.UTF8.GetString(buffer.Span);
    }

    private static (string Method, string Bearer, StringMap? Meta) Decode(ApiRequest request) => AclRequests.Decode(request, "Failed to decode request body", Read);

    private static (string Method, string Bearer, StringMap? Meta) Read(ReadOnlySpan<byte> body)
    {
        (string Method, string Bearer, StringMap? Meta) login = (string.Empty, string.Empty, null);
        foreach ((string name, GoJsonValue value) in JsonDecode.Object(body, "structs.ACLLoginParams").Members)
        {
            login = name.ToLowerInvariant() switch
            {
                "authmethod" => login with { Method = JsonDecode.Text(value, "ACLLoginParams.AuthMethod") },
                "bearertoken" => login with { Bearer = JsonDecode.Text(value, "ACLLoginParams.BearerToken") },
                "meta" => login with { Meta = JsonDecode.Map(value, "ACLLoginParams.Meta") },
                _ => AclBody.IgnoreOrRefuseField(login, name, value),
            };
        }

        return login;
    }
}
