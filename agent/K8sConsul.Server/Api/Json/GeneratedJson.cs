using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Api.Json;

/// <summary>Responds with a record whose JSON the source generator defines.</summary>
public static class GeneratedJson
{
    public static ApiResponse Respond<T>(ApiRequest request, T value, JsonTypeInfo<T> type) =>
        ApiResponse.Json(request, json => Write(json, value, type));

    /// <summary>The fields keep their order, and escapes and indentation are those of all other responses.</summary>
    public static void Write<T>(GoJsonWriter json, T value, JsonTypeInfo<T> type)
    {
        var reader = new Utf8JsonReader(JsonSerializer.SerializeToUtf8Bytes(value, type));
        while (reader.Read())
        {
            CopyToken(ref reader, json);
        }
    }

    private static void CopyToken(ref Utf8JsonReader reader, GoJsonWriter json)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                json.BeginObject();
                break;
            case JsonTokenType.EndObject:
                json.EndObject();
                break;
            case JsonTokenType.StartArray:
                json.BeginArray();
                break;
            case JsonTokenType.EndArray:
                json.EndArray();
                break;
            case JsonTokenType.PropertyName:
                json.Name(reader.GetString()!);
                break;
            case JsonTokenType.String or JsonTokenType.Null:
                json.String(reader.GetString());
                break;
            case JsonTokenType.True or JsonTokenType.False:
                json.Bool(reader.GetBoolean());
                break;
            case JsonTokenType.Number when reader.TryGetInt64(out long number):
                json.Number(number);
                break;
            case JsonTokenType.Number when reader.TryGetUInt64(out ulong large):
                json.Number(large);
                break;
            case JsonTokenType.Number:
                json.Number(reader.GetDouble());
                break;
            default:
                throw new UnreachableException();
        }
    }
}
