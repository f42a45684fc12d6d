using System.Text.Json;

namespace K8sConsul.Api.Memory;

/// <summary>Estimates what a request's JSON takes while it is decoded, validated and encoded for the log, beside its texts.</summary>
/// <remarks>That depends on the number of its values, and not on its length. A config entry of 1 MiB has taken 40 MiB.</remarks>
internal static class DecodedSize
{
    /// <summary>A smaller estimate is not counted.</summary>
    public const int FreeBytes = 512 * 1024;

    /// <summary>An object becomes a map, then a record, and a map again.</summary>
    private const int ObjectBytes = 512;

    private const int ValueBytes = 64;

    /// <summary>A shorter body cannot exceed <see cref="FreeBytes"/>, because each object takes three bytes with its comma.</summary>
    private const int LengthMin = FreeBytes / ObjectBytes * 3;

    private static readonly JsonReaderOptions _options = new() { MaxDepth = int.MaxValue };

    /// <summary>Whether the body can exceed <see cref="FreeBytes"/>. Every request asks this, so it does not read the body.</summary>
    public static bool MayBeLarge(ApiRequest request) => request.Body.Length >= LengthMin && !request.HasOpaqueBody;

    /// <summary>It counts up to the first mistake, as far as a decoder gets.</summary>
    public static long Of(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, _options);
        long bytes = 0;
        try
        {
            while (reader.Read())
            {
                bytes += BytesOf(reader.TokenType);
            }
        }
        catch (JsonException)
        {
            // The handler reports the mistake, in the words of its route.
        }

        return bytes;
    }

    private static int BytesOf(JsonTokenType token) => token switch
    {
        JsonTokenType.StartObject => ObjectBytes,
        JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray => 0,
        _ => ValueBytes,
    };
}
