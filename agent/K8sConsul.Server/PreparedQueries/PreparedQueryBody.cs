using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>A prepared query as clients send it, and as <see cref="PreparedQueryJson"/> writes it.</summary>
internal static class PreparedQueryBody
{
    /// <returns>A query whose ID is empty unless the body has one.</returns>
    /// <exception cref="ApiRefusedException">400: it is no query.</exception>
    public static PreparedQueryRecord Read(ApiRequest request)
    {
        try
        {
            return ApiFields.ReadPreparedQueryRecord(JsonDecode.Object(request.Body.Span, "structs.PreparedQuery"), JsonPlace.Root);
        }
        catch (GoJsonException error)
        {
            throw ApiRefusedException.DecodeFailed(error);
        }
    }
}
