using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Fuzz;

/// <summary>Compares <see cref="GoJsonParser"/> with .NET's parser, and writes the value again.</summary>
internal static class ApiJsonTarget
{
    /// <summary>That of <see cref="GoJsonParser"/>.</summary>
    private const int DepthMax = 1_000;

    public static void Run(byte[] input)
    {
        GoJsonValue? ours = TryParse(input);

        // Go replaces invalid UTF-8 in a string, and .NET has no such mode.
        if (Utf8.IsValid(input))
        {
            using JsonDocument? theirs = TryParseWithDotNet(input);
            Require.That((ours is null) == (theirs is null), $"only {(ours is null ? ".NET's" : "our")} parser accepts the text");
            Require.That(theirs is null || AreEqual(ours!, theirs.RootElement), "the parsers read different values");
        }

        Require.RoundTrip(input, text => Write(GoJsonParser.ParseRequest(text)), failure => failure is GoJsonException);
    }

    public static IEnumerable<byte[]> Seeds() => new[]
    {
        """{"Name": "web", "Tags": ["a", ""], "Meta": {}, "Port": 80, "Check": null, "On": true, "Off": false, "Name": []}""",
        """["\"\\\/\b\f\n\r\t", "\u00e9\ud83d\ude00\ud800<&>\u2028", "é😀"]""",
        "[0, -0, 1.5, -12e3, 1E+21, 1e-7, 18446744073709551616, 1.7e308] ",

        // Mutation alone seldom reaches the limit of nesting.
        new string('[', DepthMax) + new string(']', DepthMax),
    }.Select(Encoding.UTF8.GetBytes);

    private static GoJsonValue? TryParse(byte[] input)
    {
        try
        {
            return GoJsonParser.ParseDocument(input);
        }
        catch (GoJsonException)
        {
            return null;
        }
    }

    private static JsonDocument? TryParseWithDotNet(byte[] input)
    {
        try
        {
            return JsonDocument.Parse(input, new JsonDocumentOptions { MaxDepth = DepthMax });
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Without recursion, so that only the product can overflow the stack.</summary>
    private static bool AreEqual(GoJsonValue ours, JsonElement theirs)
    {
        Stack<(GoJsonValue Ours, JsonElement Theirs)> pending = new([(ours, theirs)]);
        while (pending.TryPop(out (GoJsonValue Ours, JsonElement Theirs) pair))
        {
            if (!AreEqualWithoutChildren(pair.Ours, pair.Theirs))
            {
                return false;
            }

            IEnumerable<(GoJsonValue, JsonElement)> children = pair.Ours.Kind switch
            {
                GoJsonKind.Array => pair.Ours.Items.Zip(pair.Theirs.EnumerateArray()),
                GoJsonKind.Object => pair.Ours.Members.Zip(pair.Theirs.EnumerateObject(), (one, other) => (one.Value, other.Value)),
                _ => [],
            };
            foreach ((GoJsonValue, JsonElement) child in children)
            {
                pending.Push(child);
            }
        }

        return true;
    }

    private static bool AreEqualWithoutChildren(GoJsonValue ours, JsonElement theirs) => theirs.ValueKind switch
    {
        JsonValueKind.Null => ours.IsNull,
        JsonValueKind.True or JsonValueKind.False => ours.Kind == GoJsonKind.Bool && ours.Bool == theirs.GetBoolean(),
        JsonValueKind.Number => ours.Kind == GoJsonKind.Number && ours.Text == theirs.GetRawText(),
        JsonValueKind.String => ours.Kind == GoJsonKind.String && AreEqual(ours.Text, theirs.GetString),
        JsonValueKind.Array => ours.Kind == GoJsonKind.Array && ours.Items.Count == theirs.GetArrayLength(),
        _ => ours.Kind == GoJsonKind.Object
            && ours.Members.Count == theirs.GetPropertyCount()
            && ours.Members.Zip(theirs.EnumerateObject()).All(pair => AreEqual(pair.First.Key, () => pair.Second.Name)),
    };

    private static bool AreEqual(string ours, Func<string?> theirs)
    {
        try
        {
            return ours == theirs();
        }
        catch (InvalidOperationException)
        {
            // An escape is half of a surrogate pair, which Go replaces.
            return ours.Contains('\uFFFD', StringComparison.Ordinal);
        }
    }

    private static byte[] Write(GoJsonValue value)
    {
        var output = new ArrayBufferWriter<byte>();
        new GoJsonWriter(output, pretty: false).Value(value);
        return output.WrittenSpan.ToArray();
    }
}
