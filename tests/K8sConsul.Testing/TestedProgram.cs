namespace K8sConsul.Testing;

/// <summary>
/// Each program that tests start: the published one, which is what people run and starts several times as fast, being
/// native code; the one of the ordinary build where none was published since the sources last changed.
/// </summary>
public static class TestedProgram
{
    private static readonly string[] _sources = ["*.cs", "*.csproj", "*.targets", "*.props", "page.*", "editor.js"];
    private static readonly Lazy<string> _consul = new(() => Choose("K8sConsul.Cli", "consul", "agent"));
    private static readonly Lazy<string> _operator = new(() => ChooseController("K8sConsul.Operator", "consul-operator"));
    private static readonly Lazy<string> _registrator = new(() => ChooseController("K8sConsul.Registrator", "consul-registrator"));

    public static string Built { get; } = BuiltPath("K8sConsul.Cli", "consul");

    public static string Published { get; } = PublishedPath("K8sConsul.Cli", "consul");

    public static string Operator => _operator.Value;

    public static string Registrator => _registrator.Value;

    public static string Find()
    {
        Assert.False(
            CurrentTest.IsOfFirstTier,
            "What was published is no part of the commit: start the agent in this process, or give the test [CiTier] or [FullTier].");
        return _consul.Value;
    }

    private static string PublishedPath(string project, string name) => Checkout.File($"artifacts/publish/{project}/release/{name}");

    /// <summary>In the program's own folder, so that a test project need not reference a program that only its later tiers start.</summary>
    private static string BuiltPath(string project, string name) =>
        Checkout.File($"artifacts/bin/{project}/{new DirectoryInfo(AppContext.BaseDirectory).Name}/{name}");

    private static string ChooseController(string project, string name) => Choose(project, name, "agent", "operator", "registrator");

    private static string Choose(string project, string name, params string[] folders)
    {
        string published = PublishedPath(project, name);
        if (File.Exists(published))
        {
            if (PublishedAt(published) > folders.Max(ChangedAt))
            {
                return published;
            }

            // CI publishes the programs in order to test them, so it must not pass on others.
            Assert.False(Environment.GetEnvironmentVariable("CI") == "true", $"{published} is older than its sources");
        }

        return BuiltPath(project, name);
    }

    /// <summary>Published as native code it is one file; for the shared runtime the newest counts, since a project whose sources stayed keeps its time.</summary>
    private static DateTime PublishedAt(string program) => Newest(Path.GetDirectoryName(program)!, "*", SearchOption.TopDirectoryOnly);

    private static DateTime ChangedAt(string folder) =>
        _sources.SelectMany(pattern => new[]
            {
                Newest(Checkout.File(folder), pattern, SearchOption.AllDirectories),
                Newest(Checkout.Root, pattern, SearchOption.TopDirectoryOnly),
            })
            .Max();

    private static DateTime Newest(string folder, string pattern, SearchOption depth) =>
        Directory.EnumerateFiles(folder, pattern, depth).Select(File.GetLastWriteTimeUtc).DefaultIfEmpty(DateTime.MinValue).Max();
}
