using System.Text.Json.Nodes;

namespace K8sConsul.Fuzz;

/// <summary>Reads the data of other test projects, for seeds. The current folder must be the root of the repository.</summary>
internal static class TestData
{
    /// <summary>The contents of the files with such a name, anywhere below <c>tests</c>.</summary>
    public static IEnumerable<byte[]> Files(string pattern) => Paths(pattern).Select(File.ReadAllBytes);

    /// <summary>The field <c>hex</c> of each line, in files with one JSON object per line.</summary>
    public static IEnumerable<byte[]> Vectors(params string[] names) => names
        .SelectMany(Paths)
        .SelectMany(File.ReadLines)
        .Select(line => JsonNode.Parse(line)?["hex"]?.GetValue<string>())
        .OfType<string>()
        .Select(Convert.FromHexString);

    private static string[] Paths(string pattern)
    {
        string[] paths = [.. Directory.EnumerateFiles("tests", pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)];
        return paths.Length > 0 ? paths : throw new FileNotFoundException($"no test data is named {pattern}");
    }
}
