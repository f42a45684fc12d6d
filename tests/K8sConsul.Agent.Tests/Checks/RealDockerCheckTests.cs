using System.Text.Json;
using K8sConsul.Agent.Checks;
using K8sConsul.Agent.Checks.Probes;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Checks;

/// <summary>Programs in a container of a real engine, run by a real Consul 1.8.7 and by us, must read the same.</summary>
[FullTier(Part.Integrations)]
public sealed class RealDockerCheckTests
{
    private static readonly Dictionary<string, string[]> Programs = new(StringComparer.Ordinal)
    {
        ["good"] = ["sh", "-c", "echo good; echo error >&2"],
        ["warning"] = ["sh", "-c", "echo almost; exit 1"],
        ["critical"] = ["sh", "-c", "echo bad; exit 2"],
        ["killed"] = ["sh", "-c", "echo shot; kill -9 $$"],
        ["long"] = ["seq", "2000"],
        ["absent program"] = ["no-such-program"],
    };

    [Fact]
    public async Task Every_program_gives_the_status_and_output_that_Consul_gives()
    {
        await using DockerContainer container = await DockerContainer.StartAsync();
        await using DockerContainer paused = await DockerContainer.StartAsync();
        await paused.PauseAsync();
        await using RealConsul consul = await RealConsul.StartAsync();
        List<(string Name, string Container, string[] Arguments)> cases =
        [
            .. Programs.Select(program => (program.Key, container.Name, program.Value)),
            ("paused", paused.Name, ["true"]),
            ("absent", "no/such?container", ["true"]),
        ];
        IProbe probe = CheckScheduler.StandardProbes(ProbeTls.System, TimeProvider.System)[CheckKind.Docker];
        var ours = new Dictionary<string, (string Status, string Output)>(StringComparer.Ordinal);
        foreach ((string name, string id, string[] arguments) in cases)
        {
            CheckResult result = await probe.RunAsync(
                new CheckDefinitionRecord { DockerContainerId = id, ScriptArgs = arguments }, 4096, TestContext.Current.CancellationToken);
            ours.Add(name, (result.Status, result.Output));
            string json = JsonSerializer.Serialize(new { ID = name, Name = name, DockerContainerID = id, Args = arguments, Interval = "1s" });
            Assert.Equal("", await consul.PutAsync("/v1/agent/check/register", json));
        }

        Assert.Equal((CheckStatus.Passing, "good\n"), ours["good"]);
        Assert.Equal((CheckStatus.Warning, "almost\n"), ours["warning"]);
        Assert.Equal((CheckStatus.Critical, "bad\n"), ours["critical"]);
        Dictionary<string, (string Status, string Output)> theirs = [];
        await consul.UntilAsync(
            async () =>
            {
                theirs = await consul.ChecksAsync();
                return cases.All(c => theirs[c.Name].Output.Length > 0);
            },
            "the real Consul has run every check");
        Assert.Equal(theirs.OrderBy(static c => c.Key, StringComparer.Ordinal), ours.OrderBy(static c => c.Key, StringComparer.Ordinal));
    }
}
