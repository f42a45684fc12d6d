using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>The index lists every page, and no link or named page leads nowhere.</summary>
public sealed partial class ManualTests
{
    private static readonly string[] _folders = ["agent", "charts", "crds", "docs", "operator", "registrator", "tests"];

    private static IEnumerable<string> Pages => Directory.EnumerateFiles(Repository.Root, "*.md").Concat(SourceFiles("*.md"));

    [Fact]
    public void Every_link_leads_to_a_file_and_a_heading()
    {
        IEnumerable<string> broken =
            from page in Pages
            from link in LinksOf(page)
            where !Exists(Path.GetDirectoryName(page)!, link.StartsWith('#') ? Path.GetFileName(page) + link : link)
            select $"{Repository.Relative(page)}: {link}";
        AssertNone([.. broken]);
    }

    [Fact]
    public void The_index_lists_every_page()
    {
        string index = Path.Combine(Repository.Root, "docs", "README.md");
        IEnumerable<string> listed = LinksOf(index).Select(link => Path.GetFullPath(link, Path.GetDirectoryName(index)!));
        Assert.Empty(Repository.Files("*.md", "docs").Except([index, .. listed], StringComparer.Ordinal));
    }

    /// <summary>What a user must know is in the manual. A README beside the code is for those who change that code.</summary>
    [Fact]
    public void No_page_of_the_manual_links_to_a_readme_beside_the_code()
    {
        IEnumerable<string> found =
            from page in Repository.Files("*.md", "docs")
            from link in LinksOf(page)
            where IsReadmeBesideCode(Path.GetFullPath(link.Split('#')[0], Path.GetDirectoryName(page)!))
            select $"{Repository.Relative(page)}: {link}";
        AssertNone([.. found]);
    }

    [Theory]
    [InlineData("agent/K8sConsul.Proxy/README.md", true)]
    [InlineData("agent/K8sConsul.Proxy", true)]
    [InlineData("README.md", false)]
    [InlineData("docs/README.md", false)]
    [InlineData("tests/results/gossip.md", false)]
    public void A_readme_beside_the_code_is_recognized(string path, bool expected) =>
        Assert.Equal(expected, IsReadmeBesideCode(Path.GetFullPath(path, Repository.Root)));

    /// <summary>Error messages, help texts and the chart name pages by their path in the repository.</summary>
    [Theory]
    [InlineData("*.cs")]
    [InlineData("*.yaml")]
    [InlineData("*.txt")]
    [InlineData("*.ts*")]
    public void Every_page_that_the_source_names_exists(string pattern)
    {
        IEnumerable<string> broken =
            from file in SourceFiles(pattern)
            from Match path in PagePath().Matches(File.ReadAllText(file))
            where !Exists(Repository.Root, path.Value)
            select $"{Repository.Relative(file)}: {path.Value}";
        AssertNone([.. broken]);
    }

    private static void AssertNone(string[] broken) => Assert.True(broken.Length == 0, string.Join('\n', broken));

    /// <summary>GitHub shows the README of a folder, so a link to that folder counts too.</summary>
    private static bool IsReadmeBesideCode(string target)
    {
        string file = Directory.Exists(target) ? Path.Combine(target, "README.md") : target;
        string[] parts = Repository.Relative(file).Split(Path.DirectorySeparatorChar);
        return File.Exists(file) && parts is [not "docs", .., "README.md"];
    }

    private static IEnumerable<string> SourceFiles(string pattern) =>
        Repository.Files(pattern, _folders).Where(file => !file.Contains("/node_modules/", StringComparison.Ordinal));

    private static IEnumerable<string> LinksOf(string page) =>
        Link().Matches(Prose(page)).Select(link => link.Groups["target"].Value).Where(link => !link.Contains(':', StringComparison.Ordinal));

    private static bool Exists(string folder, string link)
    {
        string[] parts = link.Split('#');
        string target = Path.GetFullPath(parts[0], folder);
        if (!Path.Exists(target))
        {
            return false;
        }

        return parts.Length == 1 || Heading().Matches(Prose(target)).Any(heading => AnchorOf(heading.Groups["text"].Value) == parts[1]);
    }

    /// <summary>As GitHub makes it: lower case, without punctuation, and with hyphens for spaces.</summary>
    private static string AnchorOf(string heading) =>
        string.Concat(heading.Where(c => char.IsLetterOrDigit(c) || c is ' ' or '-' or '_').Select(char.ToLowerInvariant)).Replace(' ', '-');

    private static string Prose(string page) => Fence().Replace(File.ReadAllText(page), string.Empty);

    [GeneratedRegex(@"\]\((?<target>[^)\s]+)\)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Link();

    [GeneratedRegex("^#+ (?<text>.+)$", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Heading();

    [GeneratedRegex("^```.*?^```$", RegexOptions.Multiline | RegexOptions.Singleline, 60_000)]
    private static partial Regex Fence();

    [GeneratedRegex(@"(?<![\w/])docs/[a-z/-]{2,}\.md(#[a-z0-9_-]+)?", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex PagePath();
}
