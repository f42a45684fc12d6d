using System.Xml.Linq;

namespace K8sConsul.Tidy.Tests;

/// <summary>Dependencies point only inwards: a project may refer to those listed here and to no others.</summary>
public sealed class ProjectArrowsTests
{
    private static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["Go"] = [],
        ["Formats"] = ["Go"],
        ["Raft"] = [],
        ["Dns"] = [],
        ["Acl"] = ["Formats", "Go"],
        ["Gossip"] = ["Formats", "Go"],
        ["Clustering"] = ["Gossip", "Raft", "State"],
        ["Mesh"] = ["Fields.Generator", "Formats", "Go"],
        ["State"] = ["Fields.Generator", "Formats", "Go", "Mesh"],
        ["Storage"] = ["Raft"],
        ["Fields.Generator"] = [],
        ["Timing"] = [],
        ["Contracts"] = ["Go", "Timing"],
        ["Telemetry"] = ["Go", "Timing"],
        ["Platform"] = ["Contracts", "Formats", "Go", "Timing"],
        ["SnapshotStores"] = ["Contracts"],
        ["TemplateFunctions"] = ["Contracts", "Formats", "Go"],
        ["TemplateRunner"] = ["Contracts", "Formats", "Go", "Platform", "Telemetry", "TemplateFunctions", "Timing"],
        ["Proxy"] = ["Contracts", "Fields.Generator", "Mesh", "Platform", "Telemetry", "Timing"],
        ["Server"] =
        [
            "Acl", "Clustering", "Contracts", "Fields.Generator", "Formats", "Gossip", "Platform", "Raft", "SnapshotStores", "State",
            "Storage", "Telemetry", "Timing",
        ],
        ["Agent"] = ["Dns", "Formats", "Platform", "Server", "Telemetry", "Timing"],
        ["Cli"] = ["Agent", "Contracts", "Formats", "Proxy", "Telemetry", "TemplateRunner"],
        ["Controllers"] = ["Contracts", "Go", "Telemetry", "Timing"],
        ["Registrator"] = ["Contracts", "Controllers", "Formats", "Go", "Mesh", "Telemetry", "Timing"],
        ["Operator"] = ["Acl", "Contracts", "Controllers", "Mesh", "Registrator", "SnapshotStores", "Telemetry"],
        ["Crds"] = ["Controllers", "Operator"],
        ["Extensions"] = ["Contracts", "Timing"],
        ["AspNetCore"] = ["Contracts", "Extensions", "Timing"],
        ["Aspire.Hosting"] = [],
    };

    private static readonly string[] Cores =
        ["Go", "Formats", "Raft", "Gossip", "Dns", "TemplateFunctions", "State", "Acl", "Mesh", "Clustering"];

    public static TheoryData<string> Projects => [.. Repository.Files("*.csproj", "agent", "operator", "registrator")];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_refers_only_to_what_its_place_allows(string path)
    {
        string name = NameOf(path);
        Assert.True(Allowed.ContainsKey(name), $"{name} has no place yet: add it here and to ARCHITECTURE.md");
        foreach (XElement reference in XDocument.Load(path).Descendants("ProjectReference"))
        {
            string target = NameOf(reference.Attribute("Include")!.Value);
            Assert.Contains(target, Allowed[name]);
        }
    }

    [Fact]
    public void Every_core_has_its_banned_calls_checked_by_the_compiler()
    {
        foreach (string core in Cores)
        {
            string project = Assert.Single(Repository.Files($"K8sConsul.{core}.csproj", "agent"));
            Assert.Contains("<PureCore>true</PureCore>", File.ReadAllText(project), StringComparison.Ordinal);
        }
    }

    private static string NameOf(string project) => Path.GetFileNameWithoutExtension(project)["K8sConsul.".Length..];
}
