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

    /// <summary>The lines of the request bodies in the scripts of the conformance tests.</summary>
    public static IEnumerable<string> RequestBodies() => Directory
        .EnumerateFiles("tests/K8sConsul.Cli.Tests/Conformance/Testdata", "*.txt", SearchOption.AllDirectories)
        .Where(path => !path.EndsWith(".real.txt", StringComparison.Ordinal))
        .Order(StringComparer.Ordinal)
        .SelectMany(File.ReadLines)
        .Where(line => line.StartsWith("| ", StringComparison.Ordinal))
        .Select(line => line[2..]);

    private static string[] Paths(string pattern)
    {
        string[] paths = [.. Directory.EnumerateFiles("tests", pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)];
        return paths.Length > 0 ? paths : throw new FileNotFoundException($"no test data is named {pattern}");
    }
}
