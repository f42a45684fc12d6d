using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>The top level of the repository has a fixed set of entries. What git ignores there does not count.</summary>
public sealed partial class TopLevelTests : IDisposable
{
    private static readonly string[] Expected =
    [
        ".ci", ".dockerignore", ".editorconfig", ".gitattributes", ".github", ".gitignore", "ARCHITECTURE.md", "CHANGELOG.md",
        "CONTRIBUTING.md", "Directory.Build.props", "Directory.Build.targets", "Directory.Packages.props", "Directory.Solution.props",
        "Directory.Solution.targets", "Dockerfile", "K8sConsul.sln", "README.md", "SECURITY.md", "THIRD-PARTY-NOTICES.md", "agent",
        "charts", "crds", "docs", "global.json", "operator", "registrator", "tests",
    ];

    private readonly string _sample = Directory.CreateTempSubdirectory("k8sconsul-tidy-").FullName;

    public void Dispose() => Directory.Delete(_sample, recursive: true);

    [Fact]
    public async Task The_top_level_holds_what_it_should() => Assert.Empty(await UnexpectedEntriesAsync(Repository.Root));

    [Fact]
    public async Task Without_a_repository_the_ignore_file_decides()
    {
        CreateSample();
        Assert.Equal(["notes.txt", "scripts"], await UnexpectedEntriesAsync(_sample));
    }

    [Fact]
    public async Task In_a_repository_only_tracked_files_count()
    {
        Assert.SkipWhen(Testbed.Find("git") is null, "git is not installed");
        CreateSample();
        Assert.NotNull(await Git.TryRunAsync(_sample, "init", "--quiet"));
        Assert.NotNull(await Git.TryRunAsync(_sample, "add", "LICENSE", "docs", "scripts"));
        Assert.Equal(["scripts"], await UnexpectedEntriesAsync(_sample));
    }

    private void CreateSample()
    {
        File.Copy(Path.Combine(Repository.Root, ".gitignore"), Path.Combine(_sample, ".gitignore"));
        string[] files = [".vs/a", ".idea/a", "artifacts/a", "K8sConsul.sln.user", "LICENSE", "docs/a.md", "notes.txt", "scripts/a"];
        foreach (string file in files)
        {
            string path = Path.Combine(_sample, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "text");
        }
    }

    private static async Task<List<string>> UnexpectedEntriesAsync(string root)
    {
        IEnumerable<string> entries = await TrackedEntriesAsync(root) ?? EntriesNotIgnored(root);
        return [.. entries.Except(Expected).Where(name => !LicenceFile().IsMatch(name)).Order(StringComparer.Ordinal)];
    }

    /// <returns>Null if the folder is not the root of a repository, or if git cannot read it.</returns>
    private static async Task<IEnumerable<string>?> TrackedEntriesAsync(string root)
    {
        // In a worktree, .git is a file.
        if (!Path.Exists(Path.Combine(root, ".git")))
        {
            return null;
        }

        string? files = await Git.TryRunAsync(root, "ls-files", "-z");
        return files?.Split('\0', StringSplitOptions.RemoveEmptyEntries).Select(path => path.Split('/')[0]);
    }

    /// <summary>Lists the folder, and leaves out the names that match a line of its <c>.gitignore</c>.</summary>
    private static IEnumerable<string> EntriesNotIgnored(string root)
    {
        string[] patterns = [".git", .. File.ReadLines(Path.Combine(root, ".gitignore")).Select(line => line.Trim('/'))];
        return new DirectoryInfo(root).EnumerateFileSystemInfos()
            .Select(entry => entry.Name)
            .Where(name => !patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, name)));
    }

    [GeneratedRegex(@"^(LICEN[CS]E|COPYING)(\.md|\.txt)?$", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex LicenceFile();
}
