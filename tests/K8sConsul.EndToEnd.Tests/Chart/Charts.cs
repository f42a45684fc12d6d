using System.Text.Json.Nodes;

namespace K8sConsul.Chart.Tests;

/// <summary>What Helm makes of our chart for the release <c>consul</c> in the namespace <c>shop</c>.</summary>
internal sealed class Charts
{
    /// <summary>Values for releases before the operator always had it; with it the release has a cluster.</summary>
    public const string Image = "global.image=example.org/consul:1";

    private readonly JsonNode _release;

    private Charts(string release)
    {
        _release = JsonNode.Parse(release)!;
        Objects = Manifest.Parse(Text);
        Hooks = [.. _release["hooks"]!.AsArray().SelectMany(hook => Manifest.Parse((string)hook!["manifest"]!))];
    }

    public static string Path { get; } = Checkout.File("charts/k8s-consul");

    public static string EverythingFile { get; } = Checkout.File("tests/K8sConsul.EndToEnd.Tests/Chart/Testdata/everything.yaml");

    public string Text => (string)_release["manifest"]!;

    public string Notes => (string)_release["info"]!["notes"]!;

    /// <summary>The paths of the values that caused a warning.</summary>
    public string[] Warned => Reported(Text, "# WARNING: ");

    public IReadOnlyList<Manifest> Objects { get; }

    public IReadOnlyList<Manifest> Hooks { get; }

    public Manifest Operator => Single("Deployment", "consul-operator");

    /// <summary>With a cluster.</summary>
    public static Charts Render(params string[] set) => RenderPlain([Image, .. set]);

    public static Charts RenderPlain(params string[] set) => Install(Path, set.SelectMany(value => (string[])["--set", value]));

    /// <summary>With a cluster and a file of values.</summary>
    public static Charts RenderValues(string values)
    {
        string file = System.IO.Path.GetTempFileName();
        try
        {
            File.WriteAllText(file, values);
            return Install(Path, ["--set", Image, "--values", file]);
        }
        finally
        {
            File.Delete(file);
        }
    }

    public static Charts Install(string chart, IEnumerable<string> arguments) =>
        new(Helm.Run(["install", "consul", chart, "--namespace", "shop", "--dry-run=client", "--output", "json", .. arguments]));

    /// <summary>Installs or upgrades the release on an API server. The mesh CRDs are off: parallel tests would race for them.</summary>
    public static Charts Deploy(KubeApiServer server, string inNamespace, params string[] arguments) => new(Helm.Run(
    [
        "upgrade", "--install", "consul", Path, "--kubeconfig", server.Kubeconfig, "-n", inNamespace, "--output", "json",
        "--set", "crds.mesh=false", .. arguments,
    ]));

    public static string[] Reported(string text, string prefix) =>
    [
        .. text.Split('\n').Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
            .Select(line => line[prefix.Length..].Split(':')[0]).Order(StringComparer.Ordinal),
    ];

    public IEnumerable<Manifest> OfKind(string kind) => Objects.Where(manifest => manifest.Kind == kind);

    public Manifest Single(string kind, string? name = null) => Assert.Single(OfKind(kind), manifest => name is null || manifest.Name == name);

    /// <summary>What the operator is told to make.</summary>
    public Manifest Cluster() => Assert.Single(Manifest.Parse(ClusterYaml()));

    public string ClusterYaml() => Assert.Single(Objects, one => one.Has("data[\"cluster.yaml\"]")).Text("data[\"cluster.yaml\"]");
}
