using System.Runtime.CompilerServices;
using K8sConsul.Operator.Planning;
using YamlDotNet.Serialization;
using YamlDotNet.Serialization.NamingConventions;

namespace K8sConsul.Operator.Tests;

/// <summary>
/// One folder for each edge of the state machines: in.yaml is what is wanted and seen, step.txt the step that follows. With K8SCONSUL_REWRITE=1
/// the steps are written anew, to be read in the difference.
/// </summary>
public sealed class PlanTests
{
    private static readonly string s_folder = Path.Combine(Path.GetDirectoryName(Here())!, "Plans");

    public static TheoryData<string> Cases =>
    [
        .. Directory.EnumerateFiles(s_folder, "in.yaml", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(s_folder, Path.GetDirectoryName(file)!)).Order(StringComparer.Ordinal),
    ];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Step_that_follows(string name)
    {
        Situation situation = new DeserializerBuilder().WithNamingConvention(CamelCaseNamingConvention.Instance)
            .WithTypeMapping<IReadOnlyList<ServerPod>, List<ServerPod>>().WithTypeMapping<IReadOnlyList<Volume>, List<Volume>>()
            .WithTypeMapping<IReadOnlyList<Peer>, List<Peer>>().WithTypeMapping<IReadOnlyList<LogPosition>, List<LogPosition>>()
            .WithTypeMapping<IReadOnlyList<string>, List<string>>().Build()
            .Deserialize<Situation>(File.ReadAllText(Path.Combine(s_folder, name, "in.yaml")));
        Step step = VolumePlan.Next(situation.Wanted, situation.Observed) ?? ServerPlan.Next(situation.Wanted, new(situation.Observed));
        string text = step + "\n";
        string expected = Path.Combine(s_folder, name, "step.txt");
        if (Environment.GetEnvironmentVariable("K8SCONSUL_REWRITE") == "1")
        {
            File.WriteAllText(expected, text);
        }

        Assert.Equal(File.ReadAllText(expected), text);
    }

    private static string Here([CallerFilePath] string path = "") => path;

    private sealed class Situation
    {
        public Wanted Wanted { get; set; } = new();

        public Observed Observed { get; set; } = new();
    }
}
