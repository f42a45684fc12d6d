using K8sConsul.Contracts.GoJson;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>Writes the items of a list, or the members of an object, whose number grows with the state.</summary>
public static class JsonItems
{
    /// <summary>A reference in a list that may be half empty. The record itself belongs to the state.</summary>
    private const int StoredItemBytes = 16;

    /// <summary>An estimate for an item that was made for the response.</summary>
    private const int OtherItemBytes = 128;

    /// <summary>
    /// Writes each item. In a response, the items beyond the first piece are encoded only while the body is sent. So
    /// <paramref name="items"/> and <paramref name="write"/> must not depend on anything that changes, nor on the request's body.
    /// </summary>
    /// <param name="write">Writes one value, or one name and its value.</param>
    public static void Items<T>(this GoJsonWriter json, IEnumerable<T> items, Action<GoJsonWriter, T> write)
    {
        JsonBody? body = json.Output is JsonBody { CanDefer: true } deferring ? deferring : null;
        int start = body?.Length ?? 0;
        IEnumerator<T> rest = items.GetEnumerator();
        while (rest.MoveNext())
        {
            write(json, rest.Current);
            if (body is not null && body.Length - start > JsonBody.PieceBytes)
            {
                body.Defer(Continuation(json.Fork(), rest, write), BytesOf(items));
                return;
            }
        }

        rest.Dispose();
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

    /// <summary>A sequence without a count walks the state, and holds nothing of its own.</summary>
    private static long BytesOf<T>(IEnumerable<T> items) => items switch
    {
        IReadOnlyCollection<CheckRecord> or IReadOnlyCollection<NodeRecord> or IReadOnlyCollection<string> =>
            (long)((IReadOnlyCollection<T>)items).Count * StoredItemBytes,
        IReadOnlyCollection<T> list => (long)list.Count * OtherItemBytes,
        _ => 0,
    };
}
