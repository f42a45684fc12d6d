using K8sConsul.Server.Kv;

namespace K8sConsul.Server.KvHistory;

/// <summary>Cuts a list into the pages of a response.</summary>
internal static class Pages
{
    /// <param name="positionOf">Gives the text with which a caller asks for the items after this one.</param>
    /// <returns>The first items, and the position of the last of them. That is empty if no more follow.</returns>
    public static (List<T> Items, string Next) Take<T>(IEnumerable<T> items, int limit, Func<T, int> bytesOf, Func<T, string> positionOf)
    {
        List<T> page = [];
        long bytes = 0;
        foreach (T item in items)
        {
            if (page.Count == limit || bytes >= PageLimit.BytesMax)
            {
                return (page, positionOf(page[^1]));
            }

            page.Add(item);
            bytes += bytesOf(item);
        }

        return (page, string.Empty);
    }
}
