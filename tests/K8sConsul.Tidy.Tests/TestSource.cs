using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace K8sConsul.Tidy.Tests;

/// <summary>A file of tests or fixtures. It is parsed only if a rule needs its syntax.</summary>
/// <param name="path">From the folder <c>tests</c>, without the prefix <c>K8sConsul.</c> of its project.</param>
internal sealed class TestSource(string path, string text)
{
    private static readonly Lazy<TestSource[]> _all = new(ReadAll);

    private readonly Lazy<SyntaxNode> _root = new(() => CSharpSyntaxTree.ParseText(text).GetRoot());
    private ILookup<string, SimpleNameSyntax>? _names;

    /// <summary>The files of all test projects except this one, and of <c>K8sConsul.Testing</c>.</summary>
    public static IReadOnlyList<TestSource> All => _all.Value;

    public string Path => path;

    public string Project => path.Split('/')[0];

    public string Text => text;

    public SyntaxNode Root => _root.Value;

    /// <summary>Leaves out the projects whose assembly names a tier.</summary>
    public static IEnumerable<TestSource> OfFirstTierProjects() => All
        .GroupBy(source => source.Project)
        .Where(project => !project.Any(source => source.Text.Contains("[assembly: CiTier]", StringComparison.Ordinal)))
        .SelectMany(project => project);

    /// <summary>Fails for each place that is not in an excepted file, and for each exception that no place needs.</summary>
    /// <param name="exceptions">The reason for each file.</param>
    public static void AssertOnlyExceptions(IEnumerable<SourcePlace> places, IReadOnlyDictionary<string, string> exceptions, string advice)
    {
        SourcePlace[] all = [.. places.Distinct()];
        SourcePlace[] faults = [.. all.Where(place => !exceptions.ContainsKey(place.Path))];
        string[] unused = [.. exceptions.Keys.Except(all.Select(place => place.Path))];

        Assert.True(faults.Length == 0, $"{advice}\n{string.Join('\n', faults.AsEnumerable())}");
        Assert.True(unused.Length == 0, $"Remove these exceptions, which are no longer needed:\n{string.Join('\n', unused)}");
    }

    /// <summary>Leaves out comments, and the classes and methods that name a tier. A fixture counts as first tier.</summary>
    public IEnumerable<SourcePlace> FindInFirstTier(Regex pattern) =>
        from match in pattern.Matches(text)
        let token = Root.FindToken(match.Index)
        where token.Span.Contains(match.Index) && !token.Parent!.AncestorsAndSelf().OfType<MemberDeclarationSyntax>().Any(NamesTier)
        select PlaceAt(match.Index);

    /// <summary>Includes a method that is passed as a delegate, but no declaration.</summary>
    public IEnumerable<SimpleNameSyntax> UsesOf(string name)
    {
        _names ??= Root.DescendantNodes().OfType<SimpleNameSyntax>().ToLookup(use => use.Identifier.Text);
        return _names[name];
    }

    public SourcePlace PlaceAt(int position)
    {
        int line = text.AsSpan(0, position).Count('\n');
        return new SourcePlace(path, line + 1, text.Split('\n')[line].Trim());
    }

    private static bool NamesTier(MemberDeclarationSyntax member) =>
        member.AttributeLists.SelectMany(list => list.Attributes).Any(attribute => attribute.Name.ToString() is "CiTier" or "FullTier");

    private static TestSource[] ReadAll() =>
    [
        .. from file in Repository.Files("*.cs", "tests")
           let name = Repository.Relative(file).Replace('\\', '/').Replace("tests/K8sConsul.", "", StringComparison.Ordinal)
           let project = name.Split('/')[0]
           where project is "Testing" || (project.EndsWith(".Tests", StringComparison.Ordinal) && project is not "Tidy.Tests")
           select new TestSource(name, File.ReadAllText(file)),
    ];
}
