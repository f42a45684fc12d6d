using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>Helpers that the ACL endpoints share.</summary>
internal static class AclRequests
{
    /// <summary>Returns the UUID that follows the route's path.</summary>
    /// <param name="request">A request whose path ends in the ID.</param>
    /// <param name="kind">The kind of record, for error texts, such as <c>binding rule</c>.</param>
    /// <exception cref="ApiRefusedException">400: the ID is missing; 500: it is not a UUID.</exception>
    public static string RequireId(ApiRequest request, string kind) =>
        request.Argument.Length == 0 ? throw ApiRefusedException.BadRequest($"Bad request: Missing {kind} ID")
        : Uuid.Lookup(request.Argument) is { } error ? throw ApiRefusedException.Failed($"failed acl {kind} lookup: index error: {error}")
        : request.Argument;

    /// <param name="request">The request whose body is decoded.</param>
    /// <param name="errorPrefix">The start of the error message, such as <c>Token decoding failed</c>.</param>
    /// <param name="read">Decodes the body, and throws a <see cref="GoJsonException"/> if it is invalid.</param>
    /// <exception cref="ApiRefusedException">400: the body cannot be decoded.</exception>
    public static T Decode<T>(ApiRequest request, string errorPrefix, Func<ReadOnlySpan<byte>, T> read)
    {
        try
        {
            return read(request.Body.Span);
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.BadRequest($"Bad request: {errorPrefix}: {error.Message}");
        }
    }

    /// <exception cref="ApiRefusedException">500: another record already has the same name or secret.</exception>
    public static async ValueTask StoreAsync(ICommandLog log, AclRecord record)
    {
        ApplyOutcome outcome = await log.ApplyAsync(new AclSetCommand(record)).ConfigureAwait(false);
        if (outcome.Result.Refused is { } refused)
        {
            throw ApiRefusedException.Failed(refused);
        }
    }

    public static async ValueTask<ApiResponse> DeleteAsync(ICommandLog log, ApiRequest request, CommandType kind, string id)
    {
        await log.ApplyAsync(new AclDeleteCommand(kind, [id])).ConfigureAwait(false);
        return ApiResponse.Json(request, value: true);
    }

    /// <summary>Deletes a record that the caller has named. That also succeeds if it does not exist, but with a warning.</summary>
    public static async ValueTask<ApiResponse> DeleteAsync(
        ICommandLog log, ApiRequest request, CommandType kind, string id, StateSnapshot state)
    {
        (string noun, bool exists) = kind switch
        {
            CommandType.AclTokenDelete => ("token", state.AclToken(id).Token is not null),
            CommandType.AclPolicyDelete => ("policy", state.AclPolicy(id).Policy is not null),
            CommandType.AclRoleDelete => ("role", state.AclRole(id).Role is not null),
            CommandType.AclAuthMethodDelete => ("auth method", state.AclAuthMethod(id).Method is not null),
            CommandType.AclBindingRuleDelete => ("binding rule", state.AclBindingRule(id).Rule is not null),
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };

        // The ID is not repeated: the usual mistake with a token is to give its secret.
        ApiResponse response = await DeleteAsync(log, request, kind, id).ConfigureAwait(false);
        return response.WithWarnings(exists ? null : $"There is no such {noun}, so nothing was deleted.");
    }
}
