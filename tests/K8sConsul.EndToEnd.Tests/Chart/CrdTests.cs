using System.Text.RegularExpressions;

namespace K8sConsul.Chart.Tests;

public sealed partial class CrdTests
{
    [Fact]
    public void The_chart_holds_current_copies_and_no_link()
    {
        Assert.All(new DirectoryInfo(Charts.Path).GetFileSystemInfos("*", SearchOption.AllDirectories), one => Assert.Null(one.LinkTarget));
        Assert.Equal(Read(Checkout.File("crds")), Read(Path.Combine(Charts.Path, "files/crds")));
        Assert.Equal(Read(Checkout.File("crds/mesh")), Read(Path.Combine(Charts.Path, "files/crds/mesh")));

        static IEnumerable<string> Read(string folder) =>
            Directory.GetFiles(folder, "*.yaml").Order(StringComparer.Ordinal).Select(File.ReadAllText);
    }

    /// <summary>Later versions added libraries such as quantity, sets, ip and format. An older server refuses the whole CRD.</summary>
    [Fact]
    public void Validation_rules_begin_with_Kubernetes_1_25_and_call_only_its_functions()
    {
        string[] available =
            ["has", "size", "string", "int", "all", "exists", "exists_one", "filter", "matches", "contains", "startsWith", "endsWith"];
        ILookup<bool, string> isCel =
            Render("1.25.0").ToLookup(line => line.Contains("/x-kubernetes-validations/", StringComparison.Ordinal));
        Assert.Equal(isCel[false], Render("1.24.17-eks-1"));

        string[] rules = [.. isCel[true].Where(line => !line.Contains("/message: ", StringComparison.Ordinal))];
        Assert.NotEmpty(rules);
        Assert.All(rules, rule => Assert.Contains("/rule: ", rule, StringComparison.Ordinal));
        Assert.All(rules.SelectMany(rule => Call().Matches(rule)), call => Assert.Contains(call.Value, available));
    }

    private static IEnumerable<string> Render(string version) =>
        Manifest.Parse(Helm.Run("template", Charts.Path, "--kube-version", version, "--show-only", "templates/crds.yaml"))
            .SelectMany(crd => crd.Flatten());

    [GeneratedRegex(@"\w+(?=\()", RegexOptions.None, 60_000)]
    private static partial Regex Call();
}
