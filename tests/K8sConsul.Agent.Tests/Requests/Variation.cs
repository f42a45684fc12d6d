using System.Globalization;
using System.Text;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>A change of one field of a request.</summary>
/// <param name="Replace">Gets the field's value, or null if the request lacks the field.</param>
internal sealed record Variation(RequestField Field, string Description, Func<object?, object> Replace)
{
    /// <summary>Keeps a long list of long elements from exhausting the memory of the test. It is above the size of a log entry.</summary>
    private const int ListBytesMax = 20 * 1024 * 1024;

    public static Variation Text(RequestField field, string text) => new(field, JsonTree.Write(text), _ => text);

    public static Variation Suffix(RequestField field, string suffix) =>
        new(field, $"+ {JsonTree.Write(suffix)}", value => JsonTree.TextOf(value) + suffix);

    public static Variation LongText(RequestField field, char character, int length) =>
        new(field, $"{length} times {JsonTree.Write(character.ToString())}", _ => new string(character, length));

    public static Variation Raw(RequestField field, string json) => new(field, json, _ => new RawJson(json));

    /// <param name="depth">Counts the free-form object that holds the field as the first level.</param>
    public static Variation Nesting(RequestField field, int depth, bool usesLists = false)
    {
        string opening = string.Concat(Enumerable.Repeat(usesLists ? "[" : "{\"a\":", depth - 1));
        string json = $"{opening}1{new string(usesLists ? ']' : '}', depth - 1)}";
        return new(field, $"{depth} levels of {(usesLists ? "lists" : "objects")}", _ => new RawJson(json));
    }

    /// <summary>Cuts a list, or fills it with copies of its last element. Strings differ from those of any other list.</summary>
    public static Variation ListOf(RequestField field, int count) => new(field, $"{count} elements", value =>
    {
        List<object> items = value as List<object> ?? [];
        if (count <= items.Count)
        {
            return items.Take(count).ToList();
        }

        string last = JsonTree.Write(items.LastOrDefault() ?? new Dictionary<string, object>());
        string prefix = field.Path[^1][..1].ToLowerInvariant() + field.Path[^1].Length.ToString("x", CultureInfo.InvariantCulture);
        var copies = new StringBuilder();
        for (int i = items.Count; i < count && copies.Length < ListBytesMax; i++)
        {
            string name = prefix + i.ToString("x", CultureInfo.InvariantCulture);
            copies.Append(field.HoldsTexts ? $"\"{name}\"" : last.Replace(RequestScript.ItemPrefix, name, StringComparison.Ordinal));
            copies.Append(',');
        }

        return items.Append(new RawJson(copies.ToString(0, copies.Length - 1))).ToList();
    });

    /// <summary>Adds members to a map, each with the value of the first one.</summary>
    public static Variation MapWith(RequestField field, string description, IEnumerable<string> keys) => new(field, description, value =>
    {
        var members = new Dictionary<string, object>(value as Dictionary<string, object> ?? []);
        object first = members.Values.FirstOrDefault() ?? (field.HoldsTexts ? "a" : new RawJson("null"));
        foreach (string key in keys.Take(1 + (ListBytesMax / JsonTree.Write(first).Length)))
        {
            members[key] = first;
        }

        return members;
    });

    public override string ToString() => $"{Field} = {Description}";
}
