using System.Globalization;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.Api.Json;

/// <summary>
/// Takes values out of a parsed body with the rules and the error texts of Go's decoder. A field is
/// named as Go names it in the error, e.g. <c>.Port</c>.
/// </summary>
public static class JsonDecode
{
    private const int ElementsMax = 65_000;

    /// <summary>Parses a body that must be an object.</summary>
    /// <exception cref="GoJsonException">The body is not JSON, or not an object.</exception>
    public static GoJsonValue Object(ReadOnlySpan<byte> body, string goType)
    {
        GoJsonValue value = GoJsonParser.ParseRequest(body);
        return value.Kind is GoJsonKind.Object or GoJsonKind.Null
            ? value
            : throw new GoJsonException($"json: cannot unmarshal {value.GoKind} into Go value of type {goType}");
    }

    /// <param name="type">The name of the Go type for error texts, if it is a named type.</param>
    public static string Text(GoJsonValue value, string field, string type = "string") => value.Kind switch
    {
        GoJsonKind.String => value.Text,
        GoJsonKind.Null => string.Empty,
        _ => throw Wrong(value, field, type),
    };

    public static bool Bool(GoJsonValue value, string field) => value.Kind switch
    {
        GoJsonKind.Bool => value.Bool,
        GoJsonKind.Null => false,
        _ => throw Wrong(value, field, "bool"),
    };

    public static int Int(GoJsonValue value, string field)
    {
        if (value.IsNull)
        {
            return 0;
        }

        if (value.Kind != GoJsonKind.Number)
        {
            throw Wrong(value, field, "int");
        }

        return int.TryParse(value.Text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw new GoJsonException($"json: cannot unmarshal number {value.Text} into Go struct field {field} of type int");
    }

    public static ulong UInt(GoJsonValue value, string field, string type = "uint64")
    {
        if (value.IsNull)
        {
            return 0;
        }

        if (value.Kind != GoJsonKind.Number)
        {
            throw Wrong(value, field, type);
        }

        return ulong.TryParse(value.Text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number)
            ? number
            : throw new GoJsonException($"json: cannot unmarshal number {value.Text} into Go struct field {field} of type {type}");
    }

    public static double Float(GoJsonValue value, string field)
    {
        if (value.IsNull)
        {
            return 0;
        }

        if (value.Kind != GoJsonKind.Number)
        {
            throw Wrong(value, field, "float64");
        }

        double number = double.Parse(value.Text, CultureInfo.InvariantCulture);
        return double.IsFinite(number)
            ? number
            : throw new GoJsonException($"json: cannot unmarshal number {value.Text} into Go struct field {field} of type float64");
    }

    public static IReadOnlyList<GoJsonValue> List(GoJsonValue value, string field, string type) => value.Kind switch
    {
        GoJsonKind.Array => Bounded(value.Items, field),
        GoJsonKind.Null => [],
        _ => throw Wrong(value, field, type),
    };

    public static IReadOnlyList<string> Texts(GoJsonValue value, string field, string type = "string")
    {
        IReadOnlyList<GoJsonValue> items = List(value, field, "[]" + type);
        string[] texts = new string[items.Count];
        for (int i = 0; i < texts.Length; i++)
        {
            texts[i] = Text(items[i], field, type);
        }

        return texts;
    }

    public static StringMap? Map(GoJsonValue value, string field)
    {
        if (value.IsNull)
        {
            return null;
        }

        if (value.Kind != GoJsonKind.Object)
        {
            throw Wrong(value, field, "map[string]string");
        }

        return StringMap.Of(Bounded(value.Members, field).Select(m => new KeyValuePair<string, string>(m.Key, Text(m.Value, field))));
    }

    /// <summary>
    /// Reads a Go duration string, or a number of nanoseconds. Consul decodes such a field as <c>interface{}</c> and handles only strings
    /// and numbers, so a value of any other kind counts as absent.
    /// </summary>
    public static TimeSpan Duration(GoJsonValue value, string field) => value.Kind switch
    {
        GoJsonKind.String => GoDuration.TryParse(value.Text, out GoDuration duration, out string error)
            ? OfNanoseconds(duration.Nanoseconds)
            : throw new GoJsonException(error),
        GoJsonKind.Number => OfNanoseconds((long)Float(value, field)),
        _ => TimeSpan.Zero,
    };

    /// <summary>Never rounds a non-zero duration to zero, because validation takes zero to mean that none was given.</summary>
    private static TimeSpan OfNanoseconds(long nanoseconds)
    {
        long ticks = nanoseconds / TimeSpan.NanosecondsPerTick;
        return TimeSpan.FromTicks(ticks == 0 ? Math.Sign(nanoseconds) : ticks);
    }

    /// <summary>The members of an object; empty for null.</summary>
    public static IReadOnlyList<KeyValuePair<string, GoJsonValue>> Members(GoJsonValue value, string field, string type) => value.Kind switch
    {
        GoJsonKind.Object => Bounded(value.Members, field),
        GoJsonKind.Null => [],
        _ => throw Wrong(value, field, type),
    };

    /// <summary>
    /// Keeps a collection below the limit of the Raft log's decoder, because an entry above that limit would stop every server. The margin
    /// allows handlers to add a few elements.
    /// </summary>
    private static IReadOnlyList<T> Bounded<T>(IReadOnlyList<T> elements, string field) =>
        elements.Count <= ElementsMax ? elements : throw new GoJsonException($"field {field} has more than {ElementsMax} elements");

    public static GoJsonException Wrong(GoJsonValue value, string field, string type) =>
        new($"json: cannot unmarshal {value.GoKind} into Go struct field {field} of type {type}");

    /// <summary>Handles an unknown member: refuses it, or ignores it where another release may have written the JSON.</summary>
    public static T Unknown<T>(string name, T unchanged, bool strict) => strict ? throw Unknown(name) : unchanged;

    public static GoJsonException Unknown(string name) => new($"json: unknown field \"{name}\"") { UnknownField = name };
}
