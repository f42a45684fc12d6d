using System.Text;
using K8sConsul.Hcl;

namespace K8sConsul.Fuzz;

/// <summary>Gives the input to each reader of HCL and JSON. They report mistakes as text, and do not throw.</summary>
internal static class HclTarget
{
    public static void Run(byte[] input)
    {
        ParseOutcome hcl = HclParser.Parse(input);
        RequireOneOutcome(hcl.Root, hcl.Error);

        ParseOutcome json = JsonParser.Parse(input);
        RequireOneOutcome(json.Root, json.Error);

        RequireOneOutcome(HclParser.TryReadEntries(input, out string error), error);
        RequireOneOutcome(HclPrinter.TryPrint(input, name => name, out error), error);
    }

    public static IEnumerable<byte[]> Seeds() =>
    [
        .. TestData.Files("*.hcl"),
        Encoding.UTF8.GetBytes(Hcl.Tests.Samples.Hcl),
        Encoding.UTF8.GetBytes(Hcl.Tests.Samples.Json),
        [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes("a = 1\r\n")],

        // Mutation alone seldom reaches the limit of nesting.
        Repeat("a = ", "[", string.Empty),
        Repeat(string.Empty, "a {", string.Empty),
        Repeat(string.Empty, "a ", "{}"),
        Repeat(string.Empty, "{\"a\":", string.Empty),
    ];

    private static byte[] Repeat(string start, string part, string end) =>
        Encoding.UTF8.GetBytes(start + string.Concat(Enumerable.Repeat(part, SourceLimits.NestingMax - 1)) + end);

    private static void RequireOneOutcome(object? result, string error) =>
        Require.That((result is null) == (error.Length > 0), "there must be either a result or an error");
}
