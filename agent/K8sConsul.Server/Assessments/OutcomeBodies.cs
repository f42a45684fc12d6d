using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Assessments;

/// <summary>Reads reports from requests, and writes findings and traffic as responses.</summary>
public static class OutcomeBodies
{
    /// <exception cref="ApiRefusedException">400: the body is no such report.</exception>
    public static T Read<T>(ApiRequest request, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(request.Body.Span, type) ?? throw new JsonException("the body is null");
        }
        catch (JsonException mistake)
        {
            throw ApiRefusedException.BadRequest("Request decode failed: " + mistake.Message);
        }
    }

    /// <summary>Writes the value again with Go's rules, so that escapes and <c>?pretty</c> are those of all other responses.</summary>
    public static ApiResponse Respond<T>(ApiRequest request, T value, JsonTypeInfo<T> type)
    {
        GoJsonValue tree = GoJsonParser.Parse(JsonSerializer.SerializeToUtf8Bytes(value, type));
        return ApiResponse.Json(request, json => json.Value(tree));
    }
}
