using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using K8sConsul.Mesh.Serialization;

namespace K8sConsul.Mesh;

/// <summary>Records as the JSON of Consul's HTTP API. Parsing throws only <see cref="MeshFormatException"/>.</summary>
public static class MeshJson
{
    /// <summary>Half of what readers accept, so that an entry stays readable inside a response or a log record.</summary>
    private const int InputDepthMax = 32;

    private const int DepthMax = 64;

    /// <inheritdoc cref="MeshTree.DecodeEntry(object?, bool)"/>
    public static ConfigEntry ParseEntry(ReadOnlySpan<byte> json, bool strict = true) =>
        MeshTree.DecodeEntry(Read(json, strict ? InputDepthMax : DepthMax), strict);

    public static T Parse<T>(ReadOnlySpan<byte> json, bool strict = false)
        where T : IMeshRecord<T> => MeshTree.Decode<T>(ParseTree(json), strict);

    /// <summary>See <see cref="MeshTree"/> for the types. Of a repeated key the last value counts, as in Go.</summary>
    public static object? ParseTree(ReadOnlySpan<byte> json) => Read(json, DepthMax);

    public static object? ToTree(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => ToMap(json),
        JsonValueKind.Array => json.EnumerateArray().Select(ToTree).ToArray(),
        JsonValueKind.String => json.GetString(),
        JsonValueKind.True or JsonValueKind.False => json.GetBoolean(),
        JsonValueKind.Number when json.TryGetInt64(out long number) => number,
        JsonValueKind.Number when json.TryGetUInt64(out ulong number) => number,
        JsonValueKind.Number when json.TryGetDouble(out double number) && double.IsFinite(number) => number,
        JsonValueKind.Number => throw new MeshFormatException("a number is out of range"),
        _ => null,
    };

    /// <param name="value">A record, a tree, or a list or map of them.</param>
    public static byte[] Serialize(object? value)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            Write(writer, value);
        }

        return buffer.WrittenSpan.ToArray();
    }

    /// <inheritdoc cref="Serialize"/>
    public static void Write(Utf8JsonWriter writer, object? value) => WriteTree(writer, MeshTree.Encode(value));

    private static object? Read(ReadOnlySpan<byte> json, int depthMax)
    {
        try
        {
            return json.Trim(" \t\r\n"u8).IsEmpty
                ? throw new MeshFormatException("EOF")
                : ToTree(JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = depthMax }));
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // The second is thrown for a string that is not valid Unicode.
            throw new MeshFormatException(failure.Message, failure);
        }
    }

    private static Dictionary<string, object?> ToMap(JsonElement json)
    {
        var map = new Dictionary<string, object?>(StringComparer.Ordinal);
        foreach (JsonProperty member in json.EnumerateObject())
        {
            map[member.Name] = ToTree(member.Value);
        }

        return map;
    }

    private static void WriteTree(Utf8JsonWriter writer, object? tree)
    {
        switch (tree)
        {
            case string text:
                writer.WriteStringValue(text);
                break;
            case IReadOnlyDictionary<string, object?> map:
                writer.WriteStartObject();
                foreach ((string key, object? value) in map)
                {
                    writer.WritePropertyName(key);
                    WriteTree(writer, value);
                }

                writer.WriteEndObject();
                break;
            case IReadOnlyList<object?> list:
                writer.WriteStartArray();
                foreach (object? item in list)
                {
                    WriteTree(writer, item);
                }

                writer.WriteEndArray();
                break;
            case bool flag:
                writer.WriteBooleanValue(flag);
                break;
            case long number:
                writer.WriteNumberValue(number);
                break;
            case ulong number:
                writer.WriteNumberValue(number);
                break;
            case double number:
                writer.WriteNumberValue(number);
                break;
            default:
                writer.WriteNullValue();
                break;
        }
    }
}
