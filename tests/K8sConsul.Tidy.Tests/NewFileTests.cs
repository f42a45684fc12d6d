using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>Rules of style for the C# files that were added after release 2.1.0. Older files are exempt, also when they move.</summary>
public sealed partial class NewFileTests
{
    private const string LastExemptCommit = "c32c598";

    [Fact]
    public async Task New_files_keep_the_line_length_and_the_names_of_static_fields()
    {
        string settings = await File.ReadAllTextAsync(Checkout.File(".editorconfig"));
        int maxLength = int.Parse(MaxLineLength().Match(settings).Groups["length"].Value);

        string[] found =
        [
            .. from file in await NewFilesAsync()
               from line in File.ReadLines(Checkout.File(file)).Index()
               let fault = FaultOf(line.Item, maxLength)
               where fault is not null
               select $"{file}:{line.Index + 1}: {fault}",
        ];
        Assert.True(found.Length == 0, string.Join('\n', found));
    }

    [Theory]
    [InlineData("private static readonly TimeSpan Timeout = TimeSpan.Zero;")]
    [InlineData("private static readonly string[] s_names =")]
    [InlineData("private static readonly (string Key, int Port)[] Ports = [];")]
    [InlineData("private static readonly Dictionary<string, int> _Ports = new();")]
    [InlineData("private static int count;")]
    [InlineData("[ThreadStatic] private static byte[]? t_buffer;")]
    public void A_private_static_field_with_another_name_is_found(string line) => Assert.Contains("_camelCase", FaultOf(line, 140));

    [Theory]
    [InlineData("private static readonly TimeSpan _timeout = TimeSpan.Zero;")]
    [InlineData("private static readonly (string Key, int Port)[] _ports = Read(Key);")]
    [InlineData("public static readonly TimeSpan Timeout = TimeSpan.Zero;")]
    [InlineData("private const int Limit = 1;")]
    [InlineData("private static string Name => Other;")]
    [InlineData("private static string Name { get; } = Other;")]
    [InlineData("private static int Count(string text, int start = 0) => text.Length;")]
    [InlineData("private static (int A, int B) Pair(int a = 0)")]
    [InlineData("private static partial Regex Link();")]
    public void Other_members_are_not_found(string line) => Assert.Null(FaultOf(line, 140));

    [Fact]
    public void A_line_may_be_as_long_as_the_limit()
    {
        Assert.Null(FaultOf(new string('x', 140), 140));
        Assert.Contains("141 columns", FaultOf(new string('x', 141), 140));
    }

    private static string? FaultOf(string line, int maxLength)
    {
        if (line.Length > maxLength)
        {
            return $"the line has {line.Length} columns, and the limit is {maxLength}";
        }

        if (PrivateStaticField().Match(line) is { Success: true } field && !FieldName().IsMatch(field.Groups["name"].Value))
        {
            return $"the private static field {field.Groups["name"]} needs a name of the form _camelCase";
        }

        return null;
    }

    private static async Task<string[]> NewFilesAsync()
    {
        string? added = await Git.TryRunAsync(
            Repository.Root, "diff", "-z", "--name-only", "--find-renames", "-l0", "--diff-filter=A", LastExemptCommit, "--", "*.cs");
        string? untracked = await Git.TryRunAsync(Repository.Root, "ls-files", "-z", "--others", "--exclude-standard", "*.cs");
        if (added is null || untracked is null)
        {
            Testbed.Absent($"finding the new files needs git, and the history back to commit {LastExemptCommit}");
        }

        return (added + untracked).Split('\0', StringSplitOptions.RemoveEmptyEntries);
    }

    [GeneratedRegex(@"^max_line_length = (?<length>\d+)", RegexOptions.Multiline)]
    private static partial Regex MaxLineLength();

    /// <summary>A parenthesis belongs to the type only if it begins a tuple. Directly after a name, it begins parameters.</summary>
    [GeneratedRegex(@"^\s*(?:\[\w+\] )?private static (?:[^={(]|(?<![\w>])\()+ (?<name>\w+)(?: =(?!>)|;)")]
    private static partial Regex PrivateStaticField();

    [GeneratedRegex("^_[a-z]")]
    private static partial Regex FieldName();
}
