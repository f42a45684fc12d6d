using System.Text.Json;

namespace K8sConsul.Controllers.Api;

/// <summary>Decodes a list in JSON while it arrives, so that only one of its items is in memory at a time.</summary>
/// <param name="property">The member of the response whose elements or values are the items. Null: the response is an array.</param>
/// <param name="visit">Gets each item, which is valid only during the call.</param>
public sealed class JsonListReader(string? property, Action<JsonElement> visit)
{
    private const int FirstBufferBytes = 64 * 1024;

    /// <summary>The API server accepts objects of 3 MiB, and escapes can make their text six times as long.</summary>
    private const int ItemBytesMax = 32 * 1024 * 1024;

    private JsonReaderState _state = new(new JsonReaderOptions { MaxDepth = ObjectDecoder.DocumentOptions.MaxDepth });
    private bool _isInList;

    /// <summary>Gets each other member of the response, with its name.</summary>
    public Action<string, JsonElement>? Other { get; init; }

    /// <summary>An instance reads one response.</summary>
    /// <exception cref="JsonException">The response is invalid or truncated, or an item is too large.</exception>
    public async Task ReadAsync(Stream body, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[FirstBufferBytes];
        int length = 0;
        while (true)
        {
            // An incomplete item is parsed again from its start, so the buffer is filled first.
            Memory<byte> free = buffer.AsMemory(length);
            length += await body.ReadAtLeastAsync(free, free.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
            bool isFinal = length < buffer.Length;
            int consumed = Consume(buffer.AsSpan(0, length), isFinal);
            if (isFinal)
            {
                return;
            }

            if (consumed > 0)
            {
                buffer.AsSpan(consumed).CopyTo(buffer);
                length -= consumed;
            }
            else if (buffer.Length < ItemBytesMax)
            {
                Array.Resize(ref buffer, buffer.Length * 2);
            }
            else
            {
                throw new JsonException($"an item of the list is larger than {ItemBytesMax} bytes");
            }
        }
    }

    /// <returns>The number of bytes up to the end of the last complete part.</returns>
    private int Consume(ReadOnlySpan<byte> json, bool isFinal)
    {
        var reader = new Utf8JsonReader(json, isFinal, _state);
        int consumed = 0;
        while (reader.Read() && (_isInList ? TryReadItem(ref reader) : TryReadOutside(ref reader)))
        {
            consumed = (int)reader.BytesConsumed;
            _state = reader.CurrentState;
        }

        return consumed;
    }

    private bool TryReadItem(ref Utf8JsonReader reader)
    {
        if (reader.TokenType is JsonTokenType.EndArray or JsonTokenType.EndObject)
        {
            _isInList = false;
            return true;
        }

        // On the name of a member, this parses its value.
        if (!JsonDocument.TryParseValue(ref reader, out JsonDocument? item))
        {
            return false;
        }

        using (item)
        {
            visit(item.RootElement);
        }

        return true;
    }

    private bool TryReadOutside(ref Utf8JsonReader reader)
    {
        if (reader.TokenType == JsonTokenType.PropertyName)
        {
            return TryReadMember(ref reader);
        }

        JsonTokenType start = property is null ? JsonTokenType.StartArray : JsonTokenType.StartObject;
        if (reader.TokenType != start && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.Null))
        {
            throw new JsonException("the response is not a list");
        }

        _isInList = reader.TokenType == JsonTokenType.StartArray;
        return true;
    }

    private bool TryReadMember(ref Utf8JsonReader reader)
    {
        string name = reader.GetString()!;
        if (!reader.Read())
        {
            return false;
        }

        if (name == property && reader.TokenType is JsonTokenType.StartArray or JsonTokenType.StartObject)
        {
            _isInList = true;
            return true;
        }

        if (!JsonDocument.TryParseValue(ref reader, out JsonDocument? value))
        {
            return false;
        }

        using (value)
        {
            Other?.Invoke(name, value.RootElement);
        }

        return true;
    }
}
