namespace K8sConsul.Testing;

/// <summary>
/// Each program that tests start: the published one, which is what people run and starts several times as fast, being
/// native code; the one built beside the tests where none was published since the sources last changed.
/// </summary>
public static class TestedProgram
{
    private static readonly string[] _sources = ["*.cs", "*.csproj", "*.targets", "*.props", "page.*"];

    public static string Built { get; } = Path.Combine(AppContext.BaseDirectory, "consul");

    public static string Published { get; } = Checkout.File("artifacts/publish/K8sConsul.Cli/release/consul");

    public static string Operator => FindController("K8sConsul.Operator", "consul-operator");

    public static string Registrator => FindController("K8sConsul.Registrator", "consul-registrator");

    public static string Find() => IsCurrent(Published, "agent") ? Published : Built;

    private static string FindController(string project, string name)
    {
        string published = Checkout.File($"artifacts/publish/{project}/release/{name}");
        return IsCurrent(published, "agent", "operator", "registrator") ? published : Path.Combine(AppContext.BaseDirectory, name);
    }

    private static bool IsCurrent(string published, params string[] folders) =>
        File.Exists(published) && PublishedAt(published) > folders.Max(ChangedAt);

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
