using System.Globalization;
using System.Text;
using System.Text.Json;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>JSON text that is written as it is.</summary>
internal sealed record RawJson(string Text);

/// <summary>
/// JSON as dictionaries, lists, strings and <see cref="RawJson"/>. Unlike the types of <c>System.Text.Json</c>, it can hold lone
/// surrogates, any number and any depth.
/// </summary>
internal static class JsonTree
{
    public static object Parse(string json) => From(JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = 1000 }));

    public static bool IsJson(string text) => text.StartsWith('{') || text.StartsWith("[{", StringComparison.Ordinal);

    /// <returns>Null if the tree has nothing under this name or index.</returns>
    public static object? Child(object? tree, string step) => tree switch
    {
        Dictionary<string, object> members => members.GetValueOrDefault(step),
        List<object> items when int.TryParse(step, CultureInfo.InvariantCulture, out int index) => items.ElementAtOrDefault(index),
        _ => null,
    };

    /// <summary>Replaces the value at the end of a path, and creates the objects and lists that lead to it.</summary>
    public static object Replace(object? tree, ReadOnlySpan<string> path, Func<object?, object> replace)
    {
        if (path.IsEmpty)
        {
            return replace(tree);
        }

        object child = Replace(Child(tree, path[0]), path[1..], replace);
        if (int.TryParse(path[0], CultureInfo.InvariantCulture, out int index))
        {
            List<object> items = tree as List<object> ?? [];
            return items.Take(index).Append(child).Concat(items.Skip(index + 1)).ToList();
        }

        return new Dictionary<string, object>(tree as Dictionary<string, object> ?? []) { [path[0]] = child };
    }

    /// <summary>A copy in which each string value is mapped.</summary>
    public static object MapTexts(object tree, Func<string, object> map) => tree switch
    {
        Dictionary<string, object> members => members.ToDictionary(member => member.Key, member => MapTexts(member.Value, map)),
        List<object> items => items.ConvertAll(item => MapTexts(item, map)),
        string text => map(text),
        _ => tree,
    };

    /// <summary>A string without its quotes, and any other value as JSON.</summary>
    public static string TextOf(object? tree) => tree switch
    {
        null => string.Empty,
        string text => text,
        byte[] bytes => Encoding.Latin1.GetString(bytes),
        _ => Write(tree),
    };

    public static string Write(object tree)
    {
        var json = new StringBuilder();
        Write(json, tree);
        return json.ToString();
    }

    private static object From(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => element.EnumerateObject().ToDictionary(member => member.Name, member => From(member.Value)),
        JsonValueKind.Array => element.EnumerateArray().Select(From).ToList(),
        JsonValueKind.String => element.GetString()!,
        _ => new RawJson(element.GetRawText()),
    };

    private static void Write(StringBuilder json, object tree)
    {
        switch (tree)
        {
            case Dictionary<string, object> members:
                json.Append('{');
                foreach ((int index, (string name, object value)) in members.Index())
                {
                    WriteString(json.Append(index > 0 ? "," : string.Empty), name);
                    Write(json.Append(':'), value);
                }

                json.Append('}');
                break;
            case List<object> items:
                json.Append('[');
                foreach ((int index, object item) in items.Index())
                {
                    Write(json.Append(index > 0 ? "," : string.Empty), item);
                }

                json.Append(']');
                break;
            case string text:
                WriteString(json, text);
                break;
            default:
                json.Append(((RawJson)tree).Text);
                break;
        }
    }

    private static void WriteString(StringBuilder json, string text)
    {
        json.Append('"');
        foreach (char character in text)
        {
            if (character is < ' ' or '"' or '\\' || char.IsSurrogate(character))
            {
                json.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
            }
            else
            {
                json.Append(character);
            }
        }

        json.Append('"');
    }
}
