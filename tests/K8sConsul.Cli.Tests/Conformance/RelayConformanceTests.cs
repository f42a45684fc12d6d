using System.Text;
using K8sConsul.Conformance.Tests.Agents;
using K8sConsul.Conformance.Tests.Scripts;

namespace K8sConsul.Conformance.Tests;

/// <summary>
/// Plays every script at a client of ours whose server relays to Consul 1.8.7. Each response is that of Consul, or that of our agents
/// without a relay, or Testdata/relay.txt lists its request and status.
/// </summary>
[FullTier(Part.Integrations)]
public sealed class RelayConformanceTests(ITestOutputHelper output)
{
    private static readonly IReadOnlyList<AcceptedDifference> _listed = AcceptedDifference.Read("relay.txt");

    [Theory]
    [MemberData(nameof(ConformanceTests.Names), MemberType = typeof(ConformanceTests))]
    public async Task A_relaying_client_responds_as_the_real_program_does(string name)
    {
        Script script = ScriptReader.Read(name);
        Script verbose = script with { Config = ("\"log_level\":\"debug\"," + script.Config).TrimEnd(',') };
        await using TestAgent source = await TestAgent.StartAsync(RealConsulProgram.Locate(), verbose);
        await WaitForSyncsOfStartAsync(source);
        await using var client = new RelayingClient(source, script);
        await client.StartAsync();
        source.FrontPort = client.HttpPort;

        IReadOnlyList<(string Title, string Transcript)> relayed = await Player.PlayAsync(script, source, LaterReleases.WithoutAdditions);

        var report = new StringBuilder();
        foreach (((string title, string real), (_, string ours)) in RecordedAnswers.Read(name).Zip(relayed))
        {
            IReadOnlyList<string> accepted = AcceptedDifference.Of(name, title)?.Lines ?? [];
            (string Real, string Ours)[] all = [.. Difference.Exchanges(real).Zip(Difference.Exchanges(ours))];
            (string Real, string Ours)[] differing = [.. all.Where(pair => !Agree(pair.Real, pair.Ours, accepted))];
            string[] heads = [.. differing.Select(pair => string.Join(" => ", pair.Ours.Split('\n').Take(2)))];
            output.WriteLine($"{differing.Length} of {all.Length} responses differ: {title}");
            if (!heads.SequenceEqual(_listed.SingleOrDefault(entry => entry.Script == name && entry.Case == title)?.Lines ?? []))
            {
                IEnumerable<string> details = differing.SelectMany(pair => Difference.Between(pair.Real, pair.Ours));
                report.AppendJoin('\n', [$"== {name} | {title}", .. heads, "In detail:", .. details, string.Empty]);
            }
        }

        Assert.True(report.Length == 0, $"- the real program, + through the relay:\n{report}");
    }

    /// <summary>
    /// The source would undo what the client registers for their common node. It syncs three times at its start, and then not for a minute.
    /// </summary>
    private static Task WaitForSyncsOfStartAsync(TestAgent source) => Eventually.TrueAsync(
        "the source has synced",
        () => Task.FromResult(source.Output.Split('\n').Count(line => line.Contains("node info", StringComparison.OrdinalIgnoreCase)) >= 3),
        () => source.Output,
        TimeSpan.FromMinutes(3));

    private static bool Agree(string real, string ours, IReadOnlyList<string> accepted) =>
        ours == LaterReleases.WithoutAdditions(real) || Difference.Between(LaterReleases.Upgrade(real), ours).TrueForAll(accepted.Contains);
}
