using System.Buffers;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>Writes the items of a list, or the members of an object, whose number grows with the state.</summary>
public static class JsonItems
{
    /// <summary>An estimate for an item that was made for the response.</summary>
    private const int ItemBytes = 128;

    /// <summary>
    /// Writes each item. In a response, the items beyond the first piece are encoded only while the body is sent. So
    /// <paramref name="items"/> and <paramref name="write"/> must not depend on anything that changes, nor on the request's body.
    /// </summary>
    /// <param name="write">Writes one value, or one name and its value.</param>
    /// <param name="heldBytes">What the items keep alive beside the state. The default suits a list of small ones.</param>
    public static void Items<T>(this GoJsonWriter json, IEnumerable<T> items, Action<GoJsonWriter, T> write, long? heldBytes = null)
    {
        JsonBody? body = json.Output is JsonBody { CanDefer: true } deferring ? deferring : null;
        int start = body?.Length ?? 0;
        IEnumerator<T> rest = items.GetEnumerator();
        while (rest.MoveNext())
        {
            write(json, rest.Current);
            if (body is not null && body.Length - start > JsonBody.PieceBytes)
            {
                body.Defer(Continuation(json.Fork(), rest, write), heldBytes ?? BytesOf(items));
                return;
            }
        }

        rest.Dispose();
    }

    /// <summary>Writes an array of values that are JSON text already. They are neither checked nor indented.</summary>
    public static void EncodedArray(this GoJsonWriter json, IEnumerable<byte[]> items)
    {
        json.BeginArray();
        ReadOnlySpan<byte> separator = [];
        foreach (byte[] item in items)
        {
            json.Output.Write(separator);
            json.Output.Write(item);
            separator = ","u8;
        }

        json.EndArray();
    }

    private static Func<bool> Continuation<T>(GoJsonWriter json, IEnumerator<T> rest, Action<GoJsonWriter, T> write) => () =>
    {
        if (!rest.MoveNext())
        {
            rest.Dispose();
            return false;
        }

        write(json, rest.Current);
        return true;
    };

    /// <summary>A list of stored records holds only references. A sequence without a count walks the state, and holds nothing.</summary>
    private static long BytesOf<T>(IEnumerable<T> items) => items switch
    {
        List<T> list when list is List<CheckRecord> or List<NodeRecord> => (long)list.Capacity * IntPtr.Size,
        IReadOnlyCollection<T> list => (long)list.Count * ItemBytes,
        _ => 0,
    };
}
