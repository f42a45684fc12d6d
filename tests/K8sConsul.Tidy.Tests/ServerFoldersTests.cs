using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>The folders of the server depend on each other in one direction, so that each feature can be read without those above it.</summary>
public sealed partial class ServerFoldersTests
{
    private const string Project = "K8sConsul.Server";

    /// <summary>Stands for the files at the top of the project, which put all features together.</summary>
    private const string Root = "(root)";

    [Fact]
    public void No_folders_of_the_server_depend_on_each_other() => Assert.Null(FindCycle(ReadSources()));

    /// <summary>The search for cycles relies on it: a file cannot use another folder without naming it.</summary>
    [Fact]
    public void Each_file_has_the_namespace_of_its_folder()
    {
        foreach (Source source in ReadSources())
        {
            string expected = source.Folder == Root ? Project : $"{Project}.{source.Folder}";
            Assert.Matches($@"(?m)^namespace {Regex.Escape(expected)}(;|\.)", source.Code);
        }
    }

    [Fact]
    public void Each_module_is_one_line_of_the_list()
    {
        string[] lines = File.ReadAllLines(Path.Combine(Repository.Root, "agent", Project, "ServerModules.cs"));
        string[] modules = [.. ReadSources().SelectMany(source => Module().Matches(source.Code)).Select(match => match.Groups["name"].Value)];

        Assert.NotEmpty(modules);
        Assert.All(modules, module => Assert.Single(lines, line => line.Contains($"=> new {module}(")));
    }

    [Theory]
    [InlineData("using K8sConsul.Server.Kv;", "Kv -> Sessions -> Kv")]
    [InlineData("using K8sConsul.Server.Kv.Locks;", "Kv -> Sessions -> Kv")]
    [InlineData("var keys = new Kv.KvModule();", "Kv -> Sessions -> Kv")]
    [InlineData("ConsulServer server;", "(root) -> Kv -> Sessions -> (root)")]
    [InlineData("var key = operation.Kv.Key;", null)]
    public void A_cycle_is_found_however_the_other_folder_is_named(string inSessions, string? expected)
    {
        Source[] sources =
        [
            new(Root, "using K8sConsul.Server.Kv;\npublic sealed class ConsulServer;"),
            new("Kv", "using K8sConsul.Server.Sessions;\ninternal sealed class KvModule;"),
            new("Sessions", inSessions),
        ];

        Assert.Equal(expected, FindCycle(sources));
    }

    private static Source[] ReadSources()
    {
        string project = Path.Combine(Repository.Root, "agent", Project);
        return [.. Repository.Files("*.cs", Path.Combine("agent", Project)).Select(file =>
        {
            string[] path = Path.GetRelativePath(project, file).Split(Path.DirectorySeparatorChar);
            return new Source(path.Length == 1 ? Root : path[0], Comment().Replace(File.ReadAllText(file), string.Empty));
        })];
    }

    /// <returns>The folders of one cycle, or null.</returns>
    private static string? FindCycle(Source[] sources)
    {
        Dictionary<string, string[]> uses = Dependencies(sources);
        HashSet<string> visited = [];
        return uses.Keys.Select(folder => Visit([folder])).FirstOrDefault(cycle => cycle is not null);

        string? Visit(string[] path)
        {
            int first = Array.IndexOf(path, path[^1]);
            if (first < path.Length - 1)
            {
                return string.Join(" -> ", path[first..]);
            }

            if (!visited.Add(path[^1]))
            {
                return null;
            }

            return uses[path[^1]].Select(next => Visit([.. path, next])).FirstOrDefault(cycle => cycle is not null);
        }
    }

    private static Dictionary<string, string[]> Dependencies(Source[] sources)
    {
        Dictionary<string, string> code = sources
            .GroupBy(source => source.Folder)
            .ToDictionary(folder => folder.Key, folder => string.Join('\n', folder.Select(source => source.Code)));
        Dictionary<string, Regex> mentions = code.ToDictionary(folder => folder.Key, folder => MentionOf(folder.Key, folder.Value));
        return code.ToDictionary(
            folder => folder.Key,
            folder => code.Keys.Where(other => other != folder.Key && mentions[other].IsMatch(folder.Value)).ToArray());
    }

    /// <summary>Matches the folder's namespace, or one of its types where C# needs no using directive for it.</summary>
    private static Regex MentionOf(string folder, string code)
    {
        IEnumerable<string> names = Declaration().Matches(code).Select(match => match.Groups["name"].Value);
        if (folder != Root)
        {
            names = names.Select(type => $"{folder}.{type}").Append($"{Project}.{folder}");
        }

        return new Regex($@"\b(?:{string.Join('|', names.Select(Regex.Escape))})\b");
    }

    [GeneratedRegex(@"(?m)^(?:public|internal) (?:\w+ )*?(?:class|struct|interface|enum|record(?: struct)?) (?<name>\w+)")]
    private static partial Regex Declaration();

    [GeneratedRegex(@": IServerModule<(?<name>\w+Module)>")]
    private static partial Regex Module();

    [GeneratedRegex(@"(?m)^\s*//.*$")]
    private static partial Regex Comment();

    private sealed record Source(string Folder, string Code);
}
