using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests;

/// <summary>
/// What the reader of a page types. A page with the words <c>continues [TEXT](PAGE.md#SECTION)</c> begins with that other page, up to
/// the end of that section, or with all of it if the link names no section.
/// </summary>
internal static partial class GuidePage
{
    /// <summary>The pages of the manual that show commands with their output, by their paths from the root of the checkout.</summary>
    public static IEnumerable<string> WithSession() =>
        Directory.EnumerateFiles(Checkout.File("docs"), "*.md", SearchOption.AllDirectories)
            .Select(static file => Path.GetRelativePath(Checkout.Root, file).Replace('\\', '/'))
            .Where(static page => File.ReadAllText(Checkout.File(page)).Contains("```console", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);

    /// <summary>Those whose reader starts a development agent.</summary>
    public static IEnumerable<string> WithDevelopmentAgent() =>
        WithSession().Where(static page => TextOf(page).Contains("\n$ consul agent -dev", StringComparison.Ordinal));

    /// <summary>The text of a page, after the text that it continues.</summary>
    public static string TextOf(string page) => Read(Checkout.File(page), string.Empty);

    private static string Read(string file, string lastSection)
    {
        string text = File.ReadAllText(file);
        if (lastSection.Length > 0)
        {
            text = UpToEndOf(lastSection, text) ?? throw new InvalidOperationException($"{file} has no section #{lastSection}");
        }

        Match link = Continuation().Match(text);
        if (!link.Success)
        {
            return text;
        }

        string earlier = Path.GetFullPath(link.Groups["page"].Value, Path.GetDirectoryName(file)!);
        return Read(earlier, link.Groups["section"].Value) + "\n" + text;
    }

    private static string? UpToEndOf(string anchor, string text)
    {
        const string Heading = "\n## ";
        string[] sections = text.Split(Heading);
        int index = Array.FindIndex(sections, section => string.Equals(AnchorOf(section.Split('\n')[0]), anchor, StringComparison.Ordinal));
        return index < 0 ? null : string.Join(Heading, sections[..(index + 1)]);
    }

    private static string AnchorOf(string heading) =>
        string.Concat(heading.Where(static c => char.IsLetterOrDigit(c) || c is ' ' or '-' or '_').Select(char.ToLowerInvariant))
            .Replace(' ', '-');

    [GeneratedRegex(@"continues\s+\[[^\]]+\]\((?<page>[^)#]+\.md)(#(?<section>[^)]+))?\)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Continuation();
}
