using K8sConsul.State.Records;

namespace K8sConsul.Api.Filtering;

/// <summary>
/// The filter <c>?node-meta=key:value</c>. It can be repeated, and a node must match all pairs. Without a colon the value is empty. If a
/// key is given twice, the last value is used.
/// </summary>
public static class NodeMetaFilter
{
    public static IReadOnlyList<(string Key, string Value)> Parse(ApiRequest request)
    {
        Dictionary<string, string>? filters = null;
        foreach (string text in request.Query.All("node-meta"))
        {
            int colon = text.IndexOf(':', StringComparison.Ordinal);
            (string Key, string Value) filter = colon < 0 ? (text, string.Empty) : (text[..colon], text[(colon + 1)..]);
            (filters ??= new(StringComparer.Ordinal))[filter.Key] = filter.Value;
        }

        return filters is null ? [] : [.. filters.Select(static filter => (filter.Key, filter.Value))];
    }

    public static bool Matches(NodeRecord node, IReadOnlyList<(string Key, string Value)> filters)
    {
        foreach ((string key, string value) in filters)
        {
            if (node.Meta?[key] is not { } present || !string.Equals(present, value, StringComparison.Ordinal))
            {
                return false;
            }
        }

        return true;
    }
}
