using System.Text;
using K8sConsul.Conformance.Tests.Agents;
using K8sConsul.Conformance.Tests.Scripts;

namespace K8sConsul.Conformance.Tests;

/// <summary>
/// Plays every script through a real reverse proxy. Each response is the one without it, or a file with the proxy's name in Testdata lists
/// its request and status with the reason.
/// </summary>
[FullTier(Part.Integrations)]
public sealed class ReverseProxyConformanceTests
{
    [Theory]
    [MemberData(nameof(ConformanceTests.Names), MemberType = typeof(ConformanceTests))]
    public Task The_responses_are_the_same_through_nginx(string name) => CompareAsync("nginx", name);

    private static async Task CompareAsync(string program, string name)
    {
        Script script = ScriptReader.Read(name);
        await using TestAgent agent = await TestAgent.StartInProcessAsync(script);
        await using var proxy = new ReverseProxy();
        await proxy.StartAsync(program, agent.HttpPort);
        agent.FrontPort = proxy.Port;
        agent.IsBehindProxy = true;

        IReadOnlyList<(string Title, string Transcript)> played = await Player.PlayAsync(script, agent, LaterReleases.WithoutAdditions);

        List<AcceptedDifference> listed = AcceptedDifference.Read($"{program}.txt");
        var report = new StringBuilder();
        foreach (((string title, string real), (_, string ours)) in RecordedAnswers.Read(name).Zip(played))
        {
            string[] accepted = [.. AcceptedDifference.Of(name, title)?.Lines ?? [], "- Connection: close"];

            // The first line of a difference names the request.
            var differing = Difference.Exchanges(LaterReleases.Upgrade(real)).Zip(Difference.Exchanges(ours))
                .Select(pair => (Ours: pair.Second, Lines: Difference.Between(pair.First, pair.Second)))
                .Where(exchange => !exchange.Lines.Skip(1).All(line => accepted.Contains(line, StringComparer.OrdinalIgnoreCase)))
                .ToList();
            string[] heads = [.. differing.Select(exchange => string.Join(" => ", exchange.Ours.Split('\n').Take(2)))];
            if (!heads.SequenceEqual(listed.SingleOrDefault(entry => entry.Script == name && entry.Case == title)?.Lines ?? []))
            {
                IEnumerable<string> details = differing.SelectMany(exchange => exchange.Lines);
                report.AppendJoin('\n', [$"== {name} | {title}", .. heads, "In detail:", .. details, string.Empty]);
            }
        }

        Assert.True(report.Length == 0, $"- the real program, + through {program}:\n{report}");
    }

    /// <summary>The rows of a class run one after the other, and scripts mostly wait.</summary>
    [FullTier(Part.Integrations)]
    public sealed class Haproxy
    {
        [Theory]
        [MemberData(nameof(ConformanceTests.Names), MemberType = typeof(ConformanceTests))]
        public Task The_responses_are_the_same_through_haproxy(string name) => CompareAsync("haproxy", name);
    }
}
