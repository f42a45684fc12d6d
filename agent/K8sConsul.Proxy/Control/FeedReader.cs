using System.Text.Json;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Compilation;

namespace K8sConsul.Proxy.Control;

/// <summary>Makes a whole feed from the agent's response, which is either whole or has the changes to the last feed.</summary>
/// <remarks>It leaves the upstreams packed. Parsing thousands of them at once would take many times the memory of their JSON.</remarks>
internal static class FeedReader
{
    /// <param name="known">The last result; null if there is none.</param>
    /// <exception cref="MeshFormatException">The response is malformed, or its changes do not fit <paramref name="known"/>.</exception>
    public static ProxyFeed Read(ReadOnlySpan<byte> json, ProxyFeed? known)
    {
        List<byte[]> upstreams = [];
        ProxyFeed response = MeshJson.Parse<ProxyFeed>(TakeUpstreams(json, upstreams));
        IReadOnlyList<byte[]> earlier = PackedUpstreams.Pack(known?.Upstreams ?? []);
        if (response.Changes is not { } changes)
        {
            byte[][] whole = ListChanges.KeepUnchanged(earlier, upstreams, static (left, right) => left.AsSpan().SequenceEqual(right));
            return response with { Upstreams = new PackedUpstreams(whole) };
        }

        ProxyFeed others = FeedChanges.Apply(known, response with { Changes = changes with { Upstreams = [] } });
        return others with { Upstreams = new PackedUpstreams(FeedChanges.Splice(earlier, changes.Upstreams, upstreams)) };
    }

    /// <returns>The feed with an empty list in place of the upstreams.</returns>
    private static ReadOnlySpan<byte> TakeUpstreams(ReadOnlySpan<byte> json, List<byte[]> upstreams)
    {
        try
        {
            var reader = new Utf8JsonReader(json);
            if (!FindUpstreams(ref reader))
            {
                return json;
            }

            int firstItem = (int)reader.BytesConsumed;
            while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
            {
                int start = (int)reader.TokenStartIndex;
                reader.Skip();
                upstreams.Add(json[start..(int)reader.BytesConsumed].ToArray());
            }

            byte[] rest = [.. json[..firstItem], .. json[(int)reader.TokenStartIndex..]];
            return rest;
        }
        catch (JsonException failure)
        {
            throw new MeshFormatException(failure.Message, failure);
        }
    }

    /// <summary>Moves the reader to the start of the list.</summary>
    private static bool FindUpstreams(ref Utf8JsonReader reader)
    {
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
        {
            return false;
        }

        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isUpstreams = reader.ValueTextEquals(nameof(ProxyFeed.Upstreams));
            if (reader.Read() && isUpstreams && reader.TokenType == JsonTokenType.StartArray)
            {
                return true;
            }

            reader.Skip();
        }

        return false;
    }
}
