using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reading;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Radix;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>
/// The token API from before Consul 1.4, in which a token has a name, a type and its own rules, and its ID is its secret. Legacy tokens are
/// stored like other tokens, so the current API shows them too. Once the current API has updated a token, this API no longer shows it.
/// </summary>
public sealed class LegacyTokenEndpoints(StateReader reader, ICommandLog log, TokenAuthorizers authorizers, TimeProvider time)
{
    /// <summary>PUT: creates a token, or replaces the token that has the given ID.</summary>
    internal ValueTask<ApiResponse> CreateAsync(ApiRequest request, CancellationToken cancellationToken) => SetAsync(request, Decode(request));

    /// <summary>PUT: replaces the token that has the given ID, which is required. As in Consul, a missing token is created.</summary>
    internal ValueTask<ApiResponse> UpdateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        TokenRecord token = Decode(request);
        return token.SecretId.Length > 0 ? SetAsync(request, token) : throw ApiRefusedException.BadRequest("ACL ID must be set");
    }

    /// <summary>PUT: creates another token with the same name, type and rules.</summary>
    internal ValueTask<ApiResponse> CloneAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        TokenRecord original = Find(reader.Current, RequireId(request)) ?? throw AclDenial.Deny();
        return SetAsync(request, new TokenRecord
        {
            AccessorId = string.Empty,
            SecretId = string.Empty,
            Description = original.Description,
            LegacyType = original.LegacyType,
            LegacyRules = original.LegacyRules,
        });
    }

    /// <summary>PUT: deletes a token, even one that the current API created. A token that does not exist is not an error.</summary>
    internal async ValueTask<ApiResponse> DestroyAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = RequireId(request);
        if (id == TokenRecord.AnonymousSecret)
        {
            throw AclDenial.Deny("Cannot delete anonymous token");
        }

        if (reader.Current.AclTokenBySecret(id) is not { } token)
        {
            return ApiResponse.Json(request, value: true);
        }

        string? warning = authorizers.InitialManagement.WarningForDeleting(token);
        ApiResponse response =
            await AclRequests.DeleteAsync(log, request, CommandType.AclTokenDelete, token.AccessorId).ConfigureAwait(false);
        return response.WithWarnings(warning);
    }

    /// <summary>GET: a list that holds the token with this secret, or an empty list.</summary>
    internal ValueTask<ApiResponse> InfoAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = RequireId(request);
        return reader.ReadAsync(
            request,
            (state, watches) => (state.Whole.AclTokens(watches).Index, Find(state.Whole, id)),
            static token => token is null,
            token => Render(request, token is null ? [] : [token]),
            tellConsistency: false,
            cancellationToken);
    }

    internal ValueTask<ApiResponse> ListAsync(ApiRequest request, CancellationToken cancellationToken) => reader.ReadAsync(
        request,
        (state, watches) =>
        {
            (ulong index, RadixRange<TokenRecord> tokens) = state.Whole.AclTokens(watches);
            return (index, tokens.Where(IsShown).OrderBy(static token => token.SecretId, StringComparer.Ordinal).ToList());
        },
        tokens => Render(request, tokens),
        tellConsistency: false,
        cancellationToken);

    /// <summary>
    /// GET: translates the rules of the token with this accessor ID to the current syntax, so that a policy can replace them.
    /// </summary>
    internal ValueTask<ApiResponse> TranslateAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        TokenRecord? token = reader.Current.AclToken(AclRequests.RequireId(request, "token")).Token;
        return token is null || token.IsExpiredAt(time.GetUtcNow()) ? throw AclDenial.UnknownToken
            : token.LegacyRules.Length == 0 ? throw ApiRefusedException.Failed("The specified token does not have any rules set")
            : LegacyRules.TryTranslate(token.LegacyRules, out string rules, out string error) ? new(ApiResponse.Bytes(200, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(rules)))
            : throw ApiRefusedException.Failed(error);
    }

    private async ValueTask<ApiResponse> SetAsync(ApiRequest request, TokenRecord token)
    {
        if (token.LegacyType is not (TokenRecord.ClientType or TokenRecord.ManagementType))
        {
            throw ApiRefusedException.Failed("Invalid ACL Type");
        }

        // Consul has built-in authorizers of these names.
        if (token.SecretId is "allow" or "deny" or "manage")
        {
            throw AclDenial.Deny("Cannot modify root ACL");
        }

        TokenRecord? present = token.SecretId.Length > 0 ? reader.Current.AclTokenBySecret(token.SecretId) : null;
        if (present is not null && (present.LegacyType.Length == 0 || present.Policies.Count > 0))
        {
            throw ApiRefusedException.Failed("Cannot use legacy endpoint to modify a non-legacy token");
        }

        if (!LegacyRules.TryParse(token.LegacyRules, out _, out string error))
        {
            throw ApiRefusedException.Failed("ACL rule compilation failed: " + error);
        }

        TokenRecord stored = AclContents.Hashed(token with
        {
            AccessorId = present?.AccessorId ?? Uuid.Create(),
            SecretId = token.SecretId.Length > 0 ? token.SecretId : Uuid.Create(),
            Policies = token.LegacyType == TokenRecord.ManagementType ? [AclReconciler.ToEverything] : [],
        });
        await AclRequests.StoreAsync(log, stored).ConfigureAwait(false);
        return ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("ID"u8);
            json.String(stored.SecretId);
            json.EndObject();
        });
    }

    private TokenRecord? Find(StateSnapshot state, string secret) => state.AclTokenBySecret(secret) is { } token && IsShown(token) ? token : null;

    private bool IsShown(TokenRecord token) => token.LegacyType.Length > 0 && !token.IsExpiredAt(time.GetUtcNow());

    private static ApiResponse Render(ApiRequest request, IReadOnlyList<TokenRecord> tokens) =>
        ApiResponse.Json(request, json => RecordJson.WriteList(json, tokens, AclJson.WriteLegacyToken));

    private static string RequireId(ApiRequest request) => request.Argument.Length > 0 ? request.Argument : throw ApiRefusedException.BadRequest("Missing ACL");

    private static TokenRecord Decode(ApiRequest request)
    {
        try
        {
            return AclBody.LegacyToken(request.Body.Span);
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.DecodeFailed(error);
        }
    }
}
