using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Consensus;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;

namespace K8sConsul.Server.Acl.Endpoints;

/// <summary>What the calls about access control have in common.</summary>
internal static class AclCall
{
    /// <summary>The UUID behind the route's path.</summary>
    /// <param name="request">Its path ends in the ID.</param>
    /// <param name="kind">Of the record, such as <c>binding rule</c>.</param>
    /// <exception cref="ApiRefusedException">400: there is none; 500: it is no UUID.</exception>
    public static string RequireId(ApiRequest request, string kind) =>
        request.Argument.Length == 0 ? throw ApiRefusedException.BadRequest($"Bad request: Missing {kind} ID")
        : Uuid.Lookup(request.Argument) is { } wrong ? throw ApiRefusedException.Failed($"failed acl {kind} lookup: index error: {wrong}")
        : request.Argument;

    /// <param name="request">Its body is read.</param>
    /// <param name="mistake">What the refusal begins with, such as <c>Token decoding failed</c>.</param>
    /// <param name="read">Throws a <see cref="GoJsonException"/> for what it does not take.</param>
    /// <exception cref="ApiRefusedException">400: it cannot be read.</exception>
    public static T Decode<T>(ApiRequest request, string mistake, Func<ReadOnlySpan<byte>, T> read)
    {
        try
        {
            return read(request.Body.Span);
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.BadRequest($"Bad request: {mistake}: {error.Message}");
        }
    }

    /// <exception cref="ApiRefusedException">500: another record has its name or secret.</exception>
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
}
