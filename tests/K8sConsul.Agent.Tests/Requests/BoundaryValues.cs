using System.Diagnostics;
using System.Globalization;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>Chooses a value at or around a bound, or one that code may treat specially.</summary>
internal sealed class BoundaryValues(SeededRandom random)
{
    /// <summary>Around the 64 levels that the decoders of JSON and MessagePack allow, less the levels of the enclosing record.</summary>
    public static readonly int[] Depths = [.. Enumerable.Range(58, 13)];

    /// <summary>Around the bounds of metadata and of transactions.</summary>
    private static readonly int[] _smallCounts = [0, 2, 63, 64, 65, 127, 128, 129, 1000];

    /// <summary>Around the bounds of a request's lists and of a stored list, and their halves.</summary>
    private static readonly int[] _largeCounts = [32_500, 32_769, 65_000, 65_001, 65_536, 65_537];

    private static readonly int[] _smallLengths = [63, 64, 127, 128, 129, 255, 256, 257, 512, 513, 1024, 1025, 4097];

    /// <summary>The last ones are around the size of a key's value, and above half of a log entry.</summary>
    private static readonly int[] _largeLengths = [65_535, 65_536, 200_000, 500_000, 524_288, 524_289, 8_400_000];

    private static readonly string[] _texts =
    [
        "", " ", "\0", "/", "//", ".", "..", "*", "%", "%2F", "?", "#", "\n", "\"", "\\", "${", "a/b", "default", "consul",
        "A", "\u0130", "\u00df", "\u212a", "\u65e5\u672c", "\ud83d\ude00", "\ud800", "\udc00", "\ufffd", "\uffff",
        "00000000-0000-0000-0000-000000000000", "0001-01-01T00:00:00Z", "9999-12-31T23:59:59.999999999-23:59",
    ];

    private static readonly string[] _numbers =
    [
        "0", "-0", "1", "-1", "0.5", "999", "1000", "1001", "65535", "65536", "2147483647", "2147483648", "-2147483648", "4294967296",
        "9007199254740993", "9223372036854775807", "9223372036854775808", "-9223372036854775808", "18446744073709551615",
        "18446744073709551616", "1e-320", "1e39", "1.7976931348623157e308", "-1.7976931348623157e308", "1e999", "null",
    ];

    private static readonly string[] _durations =
        ["", "0", "1ns", "99ns", "-1ns", "-1h", "1s", "10s", "24h", "86401s", "8760h", "2562047h47m16.854775807s", "-2562047h", "2562048h"];

    private static readonly string[] _extremeTexts = ["\0", "/a", "\u0130", "\ud800"];
    private static readonly string[] _extremeNumbers = ["-1", "2147483647", "18446744073709551615", "-1.7e308", "1e999"];
    private static readonly string[] _extremeDurations = ["1ns", "2562047h47m16.854775807s", "-2562047h"];

    /// <summary>The few values that most often break code, for a test that tries them in every field.</summary>
    public static IEnumerable<Variation> ExtremesOf(RequestField field) => field.Kind switch
    {
        FieldKind.Text when field.IsInExample =>
            _extremeTexts.Select(text => Variation.Suffix(field, text)).Append(Variation.Text(field, "")),
        FieldKind.Text => [Variation.Text(field, "a\0/\ud800")],
        FieldKind.Number => _extremeNumbers.Select(number => Variation.Raw(field, number)),
        FieldKind.Duration => _extremeNumbers.Select(number => Variation.Raw(field, number))
            .Concat(_extremeDurations.Select(duration => Variation.Text(field, duration))),
        FieldKind.Flag => [Variation.Raw(field, "true")],
        FieldKind.List => [Variation.Raw(field, "null"), Variation.Raw(field, "[null]"), Variation.ListOf(field, 2)],
        FieldKind.Map => [Variation.Raw(field, "{\"a\":null}"), OddKeys(field, "\ud800", "\udc00"), OddKeys(field, "", "\0")],
        _ => [],
    };

    public Variation For(RequestField field) => field.Kind switch
    {
        FieldKind.Text when field.Values.Count > 0 && OneIn(2) => Variation.Text(field, Pick(field.Values)),
        FieldKind.Text when OneIn(4) => Variation.LongText(field, Pick(['a', 'a', '/', '<', '\u65e5']), Length(field)),
        FieldKind.Text when OneIn(2) => Variation.Suffix(field, Pick(_texts)),
        FieldKind.Text => Variation.Text(field, Pick(_texts)),
        FieldKind.Duration when OneIn(3) => Variation.Raw(field, Pick(_numbers)),
        FieldKind.Duration => Variation.Text(field, Pick(_durations)),
        FieldKind.Number => Variation.Raw(field, Pick(_numbers)),
        FieldKind.Flag => Variation.Raw(field, Pick(["true", "true", "false", "null"])),
        FieldKind.List or FieldKind.Map when OneIn(8) => Variation.Raw(field, Pick(["null", "[null]", "{\"a\":null}", "[]", "{}"])),
        FieldKind.List => Variation.ListOf(field, Count()),
        FieldKind.Map when OneIn(2) => OddKeys(field, Pick(_texts), Pick(_texts)),
        FieldKind.Map => ManyKeys(field, Count()),
        FieldKind.Nested => Variation.Nesting(field, Pick(Depths), usesLists: OneIn(2)),
        _ => throw new UnreachableException(),
    };

    private static Variation OddKeys(RequestField field, params string[] keys) =>
        Variation.MapWith(field, $"with the keys {string.Join(" and ", keys.Select(JsonTree.Write))}", keys);

    private static Variation ManyKeys(RequestField field, int count) => Variation.MapWith(
        field, $"with {count} keys", Enumerable.Range(0, count).Select(i => "k" + i.ToString("x", CultureInfo.InvariantCulture)));

    // Large values are rare because they take most of the time.
    private int Count() => Pick(OneIn(6) ? _largeCounts : _smallCounts);

    // The HTTP port refuses a URL of a megabyte, which is 65,536 characters in two fields.
    private int Length(RequestField field) =>
        Math.Min(Pick(OneIn(4) ? _largeLengths : _smallLengths), field.Path[0] == "body" ? int.MaxValue : 32_768);

    private bool OneIn(int count) => random.Next(count) == 0;

    private T Pick<T>(IReadOnlyList<T> choices) => choices[random.Next(choices.Count)];
}
