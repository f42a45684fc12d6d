using System.Xml.Linq;

namespace K8sConsul.Tidy.Tests;

/// <summary>Dependencies point only inwards: a project may refer to those listed here and to no others.</summary>
public sealed class ProjectArrowsTests
{
    private static readonly Dictionary<string, string[]> Allowed = new(StringComparer.Ordinal)
    {
        ["K8sConsul.Go"] = [],
        ["K8sConsul.MessagePack"] = [],
        ["K8sConsul.Raft"] = [],
        ["K8sConsul.Dns"] = [],
        ["K8sConsul.Hcl"] = ["K8sConsul.Go"],
        ["K8sConsul.Filter"] = ["K8sConsul.Go"],
        ["K8sConsul.Template"] = ["K8sConsul.Go"],
        ["K8sConsul.Contracts"] = ["K8sConsul.Go"],
        ["K8sConsul.Posix"] = ["K8sConsul.Go"],
        ["K8sConsul.Logging"] = ["K8sConsul.Go"],
        ["K8sConsul.Timing"] = [],
        ["K8sConsul.Metrics"] = ["K8sConsul.Timing"],
        ["K8sConsul.Tracing"] = [],
        ["K8sConsul.Vault"] = ["K8sConsul.Contracts", "K8sConsul.Timing"],
        ["K8sConsul.Addresses"] = ["K8sConsul.Go", "K8sConsul.Template"],
        ["K8sConsul.TemplateRunner"] =
        [
            "K8sConsul.Addresses", "K8sConsul.Contracts", "K8sConsul.Hcl", "K8sConsul.Go", "K8sConsul.Posix", "K8sConsul.Template",
            "K8sConsul.TemplateFunctions", "K8sConsul.Timing", "K8sConsul.Vault",
        ],
        ["K8sConsul.TemplateFunctions"] = ["K8sConsul.Template", "K8sConsul.Contracts", "K8sConsul.Go"],
        ["K8sConsul.Grpc"] = [],
        ["K8sConsul.Acl"] = ["K8sConsul.Go", "K8sConsul.Hcl"],
        ["K8sConsul.Gossip"] = ["K8sConsul.Go", "K8sConsul.MessagePack"],
        ["K8sConsul.Fields.Generator"] = [],
        ["K8sConsul.Mesh"] = ["K8sConsul.Fields.Generator", "K8sConsul.Filter", "K8sConsul.Go", "K8sConsul.MessagePack"],
        ["K8sConsul.Proxy"] =
        [
            "K8sConsul.Contracts", "K8sConsul.Fields.Generator", "K8sConsul.Kubernetes", "K8sConsul.Logging", "K8sConsul.Mesh",
            "K8sConsul.Posix", "K8sConsul.Timing", "K8sConsul.Tracing",
        ],
        ["K8sConsul.State"] = ["K8sConsul.Fields.Generator", "K8sConsul.Go", "K8sConsul.Mesh", "K8sConsul.MessagePack"],
        ["K8sConsul.Storage"] = ["K8sConsul.Raft"],
        ["K8sConsul.Api"] =
        [
            "K8sConsul.Acl", "K8sConsul.Contracts", "K8sConsul.Fields.Generator", "K8sConsul.Filter", "K8sConsul.Raft", "K8sConsul.State",
        ],
        ["K8sConsul.Server"] =
        [
            "K8sConsul.Acl", "K8sConsul.Raft", "K8sConsul.Gossip", "K8sConsul.State", "K8sConsul.Storage", "K8sConsul.Contracts", "K8sConsul.Filter",
            "K8sConsul.Grpc", "K8sConsul.MessagePack", "K8sConsul.Fields.Generator", "K8sConsul.Timing", "K8sConsul.Metrics", "K8sConsul.Api",
            "K8sConsul.Vault",
        ],
        ["K8sConsul.Kubernetes"] = [],
        ["K8sConsul.Controllers"] = ["K8sConsul.Timing"],
        ["K8sConsul.Entities"] = ["K8sConsul.Controllers", "K8sConsul.Go"],
        ["K8sConsul.Crds"] = ["K8sConsul.Entities", "K8sConsul.Operator"],
        ["K8sConsul.Operator"] =
            ["K8sConsul.Controllers", "K8sConsul.Entities", "K8sConsul.Contracts", "K8sConsul.Acl", "K8sConsul.Mesh", "K8sConsul.Tracing"],
        ["K8sConsul.Extensions"] = ["K8sConsul.Contracts", "K8sConsul.Timing"],
        ["K8sConsul.AspNetCore"] = ["K8sConsul.Contracts", "K8sConsul.Extensions", "K8sConsul.Timing"],
        ["K8sConsul.Aspire.Hosting"] = [],
        ["K8sConsul.Ui"] = [],
        ["K8sConsul.Agent"] =
        [
            "K8sConsul.Server", "K8sConsul.Dns", "K8sConsul.Hcl", "K8sConsul.Posix", "K8sConsul.Addresses", "K8sConsul.Logging", "K8sConsul.Kubernetes",
            "K8sConsul.Timing", "K8sConsul.Tracing", "K8sConsul.Ui", "K8sConsul.Metrics", "K8sConsul.Api",
        ],
        ["K8sConsul.Cli"] = ["K8sConsul.Agent", "K8sConsul.Contracts", "K8sConsul.Hcl", "K8sConsul.TemplateRunner", "K8sConsul.Logging", "K8sConsul.Proxy"],
        ["K8sConsul.Registrator"] =
        [
            "K8sConsul.Controllers", "K8sConsul.Contracts", "K8sConsul.Go", "K8sConsul.Logging", "K8sConsul.Template", "K8sConsul.Tracing",
            "K8sConsul.Entities", "K8sConsul.Timing", "K8sConsul.Mesh",
        ],
    };

    private static readonly string[] Cores =
    [
        "K8sConsul.Go", "K8sConsul.MessagePack", "K8sConsul.Raft", "K8sConsul.Gossip", "K8sConsul.Dns", "K8sConsul.Hcl", "K8sConsul.Filter",
        "K8sConsul.Template", "K8sConsul.TemplateFunctions", "K8sConsul.State", "K8sConsul.Acl", "K8sConsul.Mesh",
    ];

    public static TheoryData<string> Projects => [.. Repository.Files("*.csproj", "agent", "operator", "registrator")];

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_refers_only_to_what_its_place_allows(string path)
    {
        string name = Path.GetFileNameWithoutExtension(path);
        Assert.True(Allowed.ContainsKey(name), $"{name} has no place yet: add it here and to ARCHITECTURE.md");
        foreach (XElement reference in XDocument.Load(path).Descendants("ProjectReference"))
        {
            string target = Path.GetFileNameWithoutExtension(reference.Attribute("Include")!.Value);
            Assert.Contains(target, Allowed[name]);
        }
    }

    [Fact]
    public void Every_core_has_its_banned_calls_checked_by_the_compiler()
    {
        foreach (string core in Cores)
        {
            string project = Assert.Single(Repository.Files(core + ".csproj", "agent"));
            Assert.Contains("<PureCore>true</PureCore>", File.ReadAllText(project), StringComparison.Ordinal);
        }
    }
}
