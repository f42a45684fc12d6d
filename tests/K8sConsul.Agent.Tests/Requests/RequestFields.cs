using System.Globalization;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using K8sConsul.Mesh;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>Finds the fields of a request in its example, in the type of its body, and in the parameters of its operation.</summary>
internal static class RequestFields
{
    /// <summary>Ends the descent into a type that contains itself.</summary>
    private const int PathLengthMax = 10;

    public static IReadOnlyList<RequestField> Of(DeclaredExample declared)
    {
        Dictionary<string, object> template = RequestTemplate.Parse(declared.Example.Target, declared.Example.Body);
        RequestField[] ofExample = [.. template.SelectMany(part => OfValue([part.Key], part.Value))];
        HashSet<string> present = [.. ofExample.Select(field => field.ToString())];
        IEnumerable<RequestField> ofType = declared.Example.BodyType is { } type ? OfType(["body"], type, template["body"]) : [];
        IEnumerable<RequestField> ofParameters =
            (declared.Operation.Parameters ?? []).Select(name => new RequestField(["query", name], FieldKind.Number));
        return
        [
            .. ofExample.Concat(ofType).Concat(ofParameters)
                .DistinctBy(field => (field.ToString(), field.Kind, field.Values.Count))
                .Where(field => field.Path is not ["body", string member, ..] || !declared.Example.Fixed.Contains(member))
                .Select(field => field with { IsInExample = present.Contains(field.ToString()) }),
        ];
    }

    private static IEnumerable<RequestField> OfValue(string[] path, object value) => value switch
    {
        Dictionary<string, object> members => members.SelectMany(member => OfValue([.. path, member.Key], member.Value)),
        List<object> items => items
            .SelectMany((item, index) => OfValue([.. path, index.ToString(CultureInfo.InvariantCulture)], item))
            .Append(new RequestField(path, FieldKind.List) { HoldsTexts = items is [string, ..] }),
        "" when path.Length == 1 => [],
        string text when Regex.IsMatch(text, @"^\d+[hms]$") => [new(path, FieldKind.Duration)],
        string text when Regex.IsMatch(text, @"^\d+$") => [new(path, FieldKind.Number)],
        string => [new(path, FieldKind.Text)],
        RawJson { Text: "true" or "false" } => [new(path, FieldKind.Flag)],
        _ => [new(path, FieldKind.Number)],
    };

    /// <param name="example">What the example has at this path, or null.</param>
    private static IEnumerable<RequestField> OfType(string[] path, Type type, object? example)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (ScalarKind(type, path[^1]) is { } kind)
        {
            return [new(path, kind)];
        }

        Type? element = ElementOf(type);
        if (element is null)
        {
            return path.Length < PathLengthMax ? type.GetProperties().SelectMany(property => OfProperty(path, property, example)) : [];
        }

        if (element.IsGenericType && element.GetGenericTypeDefinition() == typeof(KeyValuePair<,>))
        {
            Type value = element.GenericTypeArguments[1];
            return IsFreeForm(value) ? OfFreeForm(path) : OfMap(path, value, example);
        }

        return Enumerable.Range(0, example is List<object> { Count: > 0 } items ? items.Count : 1)
            .Select(index => index.ToString(CultureInfo.InvariantCulture))
            .SelectMany(index => OfType([.. path, index], element, JsonTree.Child(example, index)))
            .Append(new RequestField(path, FieldKind.List) { HoldsTexts = element == typeof(string) });
    }

    private static IEnumerable<RequestField> OfProperty(string[] parent, PropertyInfo property, object? example)
    {
        FieldAttribute? wire = property.GetCustomAttribute<FieldAttribute>();
        if (property.SetMethod is not { IsPublic: true, IsStatic: false } || wire is { NoJson: true } or { Transient: true })
        {
            return [];
        }

        string name = wire?.Name
            ?? property.GetCustomAttribute<MeshFieldAttribute>()?.Name
            ?? property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name
            ?? property.Name;
        string[] path = [.. parent, name];
        if (wire?.Codec == "Opaque" || IsFreeForm(property.PropertyType))
        {
            return OfFreeForm(path);
        }

        if (wire?.Codec == "AddressMap")
        {
            return OfMap(path, typeof(TaggedAddress), JsonTree.Child(example, name));
        }

        var values = property.GetCustomAttribute<ValuesAttribute>()?.Set.GetProperty("All")?.GetValue(null) as ValueSet;
        return OfType(path, property.PropertyType, JsonTree.Child(example, name))
            .Select(field => values is null ? field : field with { Values = values.Names });
    }

    private static IEnumerable<RequestField> OfMap(string[] path, Type value, object? example)
    {
        string key = (example as Dictionary<string, object>)?.Keys.FirstOrDefault() ?? "a";
        return OfType([.. path, key], value, JsonTree.Child(example, key))
            .Append(new RequestField(path, FieldKind.Map) { HoldsTexts = value == typeof(string) });
    }

    private static IEnumerable<RequestField> OfFreeForm(string[] path) =>
    [
        new([.. path, "nested"], FieldKind.Nested),
        new([.. path, "text"], FieldKind.Text),
        new([.. path, "number"], FieldKind.Number),
        new([.. path, "list"], FieldKind.List) { HoldsTexts = true },
        new(path, FieldKind.Map) { HoldsTexts = true },
    ];

    private static FieldKind? ScalarKind(Type type, string name)
    {
        if (type == typeof(TimeSpan) || (type == typeof(string) && Regex.IsMatch(name, "(TTL|Timeout|Interval)$")))
        {
            return FieldKind.Duration;
        }

        if (type == typeof(string) || type == typeof(byte[]) || type == typeof(DateTimeOffset))
        {
            return FieldKind.Text;
        }

        if (type == typeof(bool))
        {
            return FieldKind.Flag;
        }

        return type.IsPrimitive ? FieldKind.Number : null;
    }

    private static bool IsFreeForm(Type type) =>
        type == typeof(object) || type == typeof(JsonElement) || type == typeof(JsonElement?) || type.IsAssignableTo(typeof(JsonNode));

    private static Type? ElementOf(Type type) => type.GetInterfaces().Append(type)
        .FirstOrDefault(candidate => candidate.IsGenericType && candidate.GetGenericTypeDefinition() == typeof(IEnumerable<>))
        ?.GenericTypeArguments[0];
}
