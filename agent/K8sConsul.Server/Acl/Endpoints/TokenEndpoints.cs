using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Go;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary><c>/v1/acl/token…</c></summary>
public sealed class TokenEndpoints(StateReader reader, ICommandLog log, TokenAuthorizers authorizers, TimeProvider time)
{
    private const string CloneSuffix = "/clone";

    private const string OffsetNotKept =
        "The expiration time is shown in UTC. Its offset is kept from format version 12 on; see 'consul operator raft raise-format'.";

    private static readonly TimeSpan LifetimeMin = TimeSpan.FromMinutes(1);

    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string policy = request.Query["policy"];
        string role = request.Query["role"];
        string method = request.Query["authmethod"];
        string service = request.Query["servicename"];

        // Not in Consul. The operator finds its own tokens with it, among those of all logins.
        string description = request.Query["description"];

        // Not in Consul. The diagnosis needs only the tokens that somebody must replace, and logins can have very many others.
        bool onlyExpiring = request.Query.Has("expiring");
        return reader.ReadAsync(
            request,
            (state, watches) =>
            {
                (ulong index, RadixRange<TokenRecord> tokens) = state.Whole.AclTokens(watches);
                DateTimeOffset now = time.GetUtcNow();
                return (index, tokens
                    .Where(token => !token.IsExpiredAt(now) && RoleEndpoints.Has(token.Policies, policy) && RoleEndpoints.Has(token.Roles, role)
                        && (method.Length == 0 || string.Equals(token.AuthMethod, method, StringComparison.OrdinalIgnoreCase)))
                    .Where(token => token.Description.Contains(description, StringComparison.Ordinal))
                    .Where(token => !onlyExpiring || token is { ExpirationTime: not null, AuthMethod.Length: 0 })
                    .Where(token => service.Length == 0 || IsForService(token, service))
                    .Select(token => AclNames.Present(state.Whole, token)).ToList());
            },
            tokens => ApiResponse.Json(request, json =>
            {
                json.BeginArray();
                json.Items(tokens, (json, token) => AclJson.WriteTokenListEntry(json, token, VisibleSecret(request, token)));
                json.EndArray();
            }),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "token");
        bool expands = request.Query.Has("expanded") && request.Query["expanded"] != "false";
        return reader.ReadAsync(
            request,
            (state, watches) =>
            {
                (ulong index, TokenRecord? token) = state.Whole.AclToken(id, watches);
                return (index, (State: state.Whole, Token: Unexpired(state.Whole, token)));
            },
            static found => found.Token is null,
            found => found.Token is not { } token ? AclDenial.NoSuchRecord() : ApiResponse.Json(request, expands
                ? json => ExpandedTokenJson.Write(json, found.State, token, VisibleSecret(request, token), authorizers.Options)
                : json => AclJson.WriteToken(json, token, VisibleSecret(request, token))),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> ReadSelfAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        (state, watches) =>
        {
            TokenRecord? token = request.Token.Length == 0
                ? null
                : Unexpired(state.Whole, authorizers.FindToken(state.Whole, request.Token));
            return (state.Whole.AclTokens(watches).Index, token);
        },
        token => token is null ? AclDenial.NoSuchRecord() : ApiResponse.Json(request, json => AclJson.WriteToken(json, token, token.SecretId)),
        tellConsistency: false,
        cancellationToken);

    internal async ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        (TokenRecord token, TimeSpan lifetime) = Decode(request);
        if (ForwardToPrimary(token) is { } forward)
        {
            return forward;
        }

        RequireUuid(token.AccessorId, "AccessorID");
        RequireUuid(token.SecretId, "SecretID");
        StateSnapshot state = reader.Current;
        RequireUnused(state, token.AccessorId, "AccessorID");
        RequireUnused(state, token.SecretId, "SecretID");

        if (token.AuthMethod.Length > 0)
        {
            throw ApiRefusedException.Failed("AuthMethod field is disallowed outside of Login");
        }

        DateTimeOffset now = time.GetUtcNow();
        return await StoreAsync(request, token with
        {
            AccessorId = token.AccessorId.Length > 0 ? token.AccessorId : Uuid.Create(),
            SecretId = token.SecretId.Length > 0 ? token.SecretId : Uuid.Create(),
            CreateTime = now,
            ExpirationTime = ExpirationTimeOf(token.ExpirationTime, lifetime, now),
        }).ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces all mutable fields of a token, and clears its legacy rules (from before Consul 1.4). <c>PUT …/clone</c> instead creates
    /// another token with the same permissions.
    /// </summary>
    internal async ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (request.Argument.EndsWith(CloneSuffix, StringComparison.Ordinal))
        {
            return await CloneAsync(request, request.Argument[..^CloneSuffix.Length]).ConfigureAwait(false);
        }

        string id = AclRequests.RequireId(request, "token");
        (TokenRecord token, TimeSpan lifetime) = Decode(request);
        if (token.AccessorId.Length > 0 && !string.Equals(token.AccessorId, id, StringComparison.OrdinalIgnoreCase))
        {
            throw ApiRefusedException.BadRequest("Bad request: Token Accessor ID in URL and payload do not match");
        }

        if (ForwardToPrimary(reader.Current.AclToken(id).Token) is { } forward)
        {
            return forward;
        }

        TokenRecord present = Unexpired(reader.Current, reader.Current.AclToken(id).Token)
            ?? throw ApiRefusedException.Failed($"Cannot find token {GoText.Quote(id)}");
        string? error =
            token.SecretId.Length > 0 && !string.Equals(token.SecretId, present.SecretId, StringComparison.Ordinal) ? "Changing a tokens SecretID is not permitted"
            : token.Local != present.Local ? $"cannot toggle local mode of {id}"
            : token.AuthMethod.Length > 0 && !string.Equals(token.AuthMethod, present.AuthMethod, StringComparison.Ordinal) ? $"Cannot change AuthMethod of {id}"
            : lifetime != TimeSpan.Zero || (token.ExpirationTime is { } end && !IsSameSecond(end, present.ExpirationTime)) ? "Cannot change expiration time of " + id
            : null;
        return error is not null
            ? throw ApiRefusedException.Failed(error)
            : await StoreAsync(request, token with
            {
                AccessorId = present.AccessorId,
                SecretId = present.SecretId,
                AuthMethod = present.AuthMethod,
                Subject = present.Subject,
                CreateTime = present.CreateTime,
                ExpirationTime = present.ExpirationTime,

                // A client may send the time back in UTC. One that states an offset can add it to a token from before the format had it.
                ExpirationOffsetMinutes =
                    token.ExpirationOffsetMinutes != 0 ? token.ExpirationOffsetMinutes : present.ExpirationOffsetMinutes,
            }).ConfigureAwait(false);
    }

    internal async ValueTask<ApiResponse> DeleteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = AclRequests.RequireId(request, "token");
        if (id == TokenRecord.AnonymousAccessor)
        {
            throw ApiRefusedException.Failed("Delete operation not permitted on the anonymous token");
        }

        if (ForwardToPrimary(reader.Current.AclToken(id).Token) is { } forward)
        {
            return forward;
        }

        if (string.Equals(id, request.Authorizer.AccessorId, StringComparison.OrdinalIgnoreCase))
        {
            throw ApiRefusedException.Failed("Deletion of the request's authorization token is not permitted");
        }

        StateSnapshot state = reader.Current;
        string? warning = authorizers.InitialManagement.WarningForDeleting(state.AclToken(id).Token);
        ApiResponse response = await AclRequests.DeleteAsync(log, request, CommandType.AclTokenDelete, id, state).ConfigureAwait(false);
        return response.WithWarnings(warning);
    }

    private async ValueTask<ApiResponse> CloneAsync(ApiRequest request, string id)
    {
        if (ForwardToPrimary(reader.Current.AclToken(id).Token) is { } forward)
        {
            return forward;
        }

        TokenRecord original = Unexpired(reader.Current, reader.Current.AclToken(id).Token) ?? throw AclDenial.UnknownToken;
        string? error =
            original.AuthMethod.Length > 0 ? "Cannot clone a token created from an auth method"
            : original.LegacyRules.Length > 0 ? "Cannot clone a legacy ACL with this endpoint"
            : null;
        if (error is not null)
        {
            throw ApiRefusedException.Failed(error);
        }

        TokenRecord wanted = Decode(request).Token;
        return await StoreAsync(request, original with
        {
            AccessorId = Uuid.Create(),
            SecretId = Uuid.Create(),
            Description = wanted.Description.Length > 0 ? wanted.Description : original.Description,
            LegacyType = string.Empty,
            CreateTime = time.GetUtcNow(),
        }).ConfigureAwait(false);
    }

    /// <summary>Only the primary datacenter changes global tokens, and tokens that are not known here.</summary>
    /// <returns>Null if this datacenter changes the token.</returns>
    /// <exception cref="ApiRefusedException">500: the token is local, and this datacenter has no local tokens.</exception>
    private ApiResponse? ForwardToPrimary(TokenRecord? token)
    {
        AclOptions options = authorizers.Options;
        if (options.HasPrimaryElsewhere && token is not { Local: true })
        {
            return ApiResponse.ForwardTo(options.PrimaryDatacenter);
        }

        if (options is { HasPrimaryElsewhere: true, ReplicatesTokens: false })
        {
            throw ApiRefusedException.Failed("Local tokens are disabled");
        }

        return null;
    }

    private async ValueTask<ApiResponse> StoreAsync(ApiRequest request, TokenRecord token)
    {
        StateSnapshot state = reader.Current;
        TokenRecord resolved = AclNames.ResolveRoles(state, AclNames.Resolve(state, token, "token")).WithOffsetFor(state.UsedVersion);
        await AclRequests.StoreAsync(log, AclContents.Hashed(resolved)).ConfigureAwait(false);
        TokenRecord stored = reader.Current.AclToken(token.AccessorId).Token ?? throw ApiRefusedException.Failed($"Cannot find token {GoText.Quote(token.AccessorId)}");
        return ApiResponse.Json(request, json => AclJson.WriteToken(json, stored, stored.SecretId))
            .WithToken(TokenAuthorizers.IdentityOf(stored))
            .WithWarnings(resolved.ExpirationOffsetMinutes == token.ExpirationOffsetMinutes ? null : OffsetNotKept);
    }

    /// <summary>Returns the token with up-to-date links; null if it is missing or has expired.</summary>
    private TokenRecord? Unexpired(StateSnapshot state, TokenRecord? token) =>
        token is null || token.IsExpiredAt(time.GetUtcNow()) ? null : AclNames.Present(state, token);

    /// <summary>Only callers that could create any token see secrets.</summary>
    private static string VisibleSecret(ApiRequest request, TokenRecord token) =>
        request.Authorizer.May(AclAccess.Write, AclResource.Acl) ? token.SecretId : AclJson.HiddenSecret;

    private static bool IsForService(TokenRecord token, string service) => token.ServiceIdentities
        .Select(static identity => identity.ServiceName)
        .Concat(from policy in token.TemplatedPolicies where policy.TemplateName == PolicyTemplate.Service select policy.Variable)
        .Contains(service, StringComparer.OrdinalIgnoreCase);

    private static DateTimeOffset? ExpirationTimeOf(DateTimeOffset? end, TimeSpan lifetime, DateTimeOffset now)
    {
        if (lifetime < TimeSpan.Zero)
        {
            throw ApiRefusedException.Failed($"Token Expiration TTL '{GoDuration.Format(lifetime)}' should be > 0");
        }

        if (lifetime > TimeSpan.Zero && end is not null)
        {
            throw ApiRefusedException.Failed("Token Expiration TTL and Expiration Time cannot both be set");
        }

        DateTimeOffset? wanted = lifetime > TimeSpan.Zero ? now + lifetime : end;
        if (wanted is null)
        {
            return null;
        }

        TimeSpan left = wanted.Value - now;
        return left <= TimeSpan.Zero ? throw ApiRefusedException.Failed("ExpirationTime cannot be before CreateTime")
            : left < LifetimeMin ? throw ApiRefusedException.Failed($"ExpirationTime cannot be less than {GoDuration.Format(LifetimeMin)} in the future (was {GoDuration.Format(left)})")
            : wanted;
    }

    private static void RequireUuid(string text, string field)
    {
        if (text.Length > 0 && Uuid.Parse(text) is not null)
        {
            throw ApiRefusedException.Failed($"Invalid Token: {field} is not a valid UUID");
        }
    }

    /// <summary>
    /// Refuses an ID that is in use as an accessor or as a secret. A secret that equals another token's accessor would be visible to anyone
    /// who may list tokens.
    /// </summary>
    private static void RequireUnused(StateSnapshot state, string id, string field)
    {
        if (id.Length > 0 && (state.AclToken(id).Token ?? state.AclTokenBySecret(id)) is not null)
        {
            throw ApiRefusedException.Failed($"Invalid Token: {field} is already in use");
        }
    }

    /// <summary>Compares with a tolerance of one second, because clients send a time back with less precision.</summary>
    private static bool IsSameSecond(DateTimeOffset left, DateTimeOffset? right) => right is { } other && (left - other).Duration() < TimeSpan.FromSeconds(1);

    /// <exception cref="ApiRefusedException">
    /// 400: the body cannot be decoded; 500: the token has its own rules, which only the API from before Consul 1.4 can set.
    /// </exception>
    private static TokenInput Decode(ApiRequest request)
    {
        TokenInput input = AclRequests.Decode(request, "Token decoding failed", AclBody.Token);
        return input.Token.LegacyRules.Length > 0 ? throw ApiRefusedException.Failed("Rules cannot be specified for this token") : input;
    }
}
