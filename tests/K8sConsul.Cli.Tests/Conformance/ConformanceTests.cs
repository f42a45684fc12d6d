using System.Text;
using K8sConsul.Conformance.Tests.Agents;
using K8sConsul.Conformance.Tests.Scripts;

namespace K8sConsul.Conformance.Tests;

/// <summary>Goal: clients cannot tell our HTTP API from Consul 1.8.7's. Method: the same scripts, answers compared as text.</summary>
public sealed class ConformanceTests
{
    public static TheoryData<string> Names()
    {
        var names = new TheoryData<string>();
        string[] prefixes = (Environment.GetEnvironmentVariable("K8SCONSUL_SCRIPTS") ?? string.Empty).Split(',');
        foreach (string name in ScriptReader.Names().Where(n => prefixes.Any(prefix => n.StartsWith(prefix, StringComparison.Ordinal))))
        {
            names.Add(name);
        }

        return names;
    }

    /// <summary>The rows of a class run one after the other, and scripts mostly wait. So two classes take half of them each.</summary>
    public static IEnumerable<TheoryDataRow<string>> Half(int half) => Names().Where((_, index) => index % 2 == half);

    [Theory]
    [MemberData(nameof(Half), 0)]
    public Task Our_answers_are_those_of_the_real_program(string name) => CompareAsync(name, TestAgent.StartInProcessAsync);

    [Theory]
    [CiTier]
    [MemberData(nameof(Half), 0)]
    public Task The_answers_of_our_program_are_the_same(string name) => CompareAsync(name, StartProgramAsync);

    private static Task<TestAgent> StartProgramAsync(Script script) => TestAgent.StartAsync(AgentProcess.Program, script);

    private static async Task CompareAsync(string name, Func<Script, Task<TestAgent>> start)
    {
        Script script = ScriptReader.Read(name);
        IReadOnlyList<(string Title, string Transcript)> real = RecordedAnswers.Read(name);
        Assert.Equal(script.Cases.Select(c => c.Title), real.Select(c => c.Title));

        await using TestAgent agent = await start(script);
        IReadOnlyList<(string Title, string Transcript)> ours = await Player.PlayAsync(script, agent, LaterReleases.WithoutAdditions);
        var report = new StringBuilder();
        for (int i = 0; i < real.Count; i++)
        {
            List<string> difference = Difference.Between(LaterReleases.Upgrade(real[i].Transcript), ours[i].Transcript);
            IReadOnlyList<string> accepted = AcceptedDifference.Of(name, real[i].Title)?.Lines ?? [];
            if (!difference.SequenceEqual(accepted, StringComparer.Ordinal))
            {
                report.Append("== ").Append(name).Append(" | ").Append(real[i].Title).Append('\n').AppendJoin('\n', difference).Append("\n\n");
            }
        }

        Assert.True(report.Length == 0, $"- the real program, + ours:\n{report}");
    }

    [Fact]
    public void Accepted_differences_name_cases_that_exist()
    {
        var known = ScriptReader.Names().SelectMany(n => ScriptReader.Read(n).Cases.Select(c => (n, c.Title))).ToHashSet();
        Assert.All(AcceptedDifference.All, d => Assert.Contains((d.Script, d.Case), known));
    }

    public sealed class SecondHalf
    {
        [Theory]
        [MemberData(nameof(Half), 1, MemberType = typeof(ConformanceTests))]
        public Task Our_answers_are_those_of_the_real_program(string name) => CompareAsync(name, TestAgent.StartInProcessAsync);

        [Theory]
        [CiTier]
        [MemberData(nameof(Half), 1, MemberType = typeof(ConformanceTests))]
        public Task The_answers_of_our_program_are_the_same(string name) => CompareAsync(name, StartProgramAsync);
    }
}
