using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.RemoteJobs;

/// <summary><c>consul exec</c> of both programs on agents of both kinds.</summary>
public sealed class ExecCommandTests
{
    /// <summary>Enough for a busy machine; while a node is at work it is twice that.</summary>
    private const string Wait = "-wait=4s";

    private static readonly ProgramRun[] _jobs =
    [
        new(["exec", Wait, "-verbose", "echo hello; echo oops >&2; exit 3"]),
        new(["exec", Wait, "-node=^n1$", "-prefix=jobs/here", "-shell=false", "echo", "a", "b  c"]),
        new(["exec", Wait, "-"], "#!/bin/sh\nprintf 'no\\n\\nnewline'\n"),
        new(["exec", Wait, "-shell=false", "/no/such/program"]),
        new(["exec", Wait, "kill -9 $$"]),
        new(["exec", Wait, "-node=^other$", "echo hello"]),
        new(["exec", Wait, "head -c 10000 /dev/zero | tr '\\0' x"]),
        new(["exec", Wait, "sleep 5; echo late"]),
    ];

    [Fact]
    [FullTier(Part.Integrations)]
    public async Task Both_programs_run_the_same_jobs_on_agents_of_both_kinds()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "the jobs are for a Unix shell");
        string real = RealConsulProgram.Locate();
        string[][] results = await Task.WhenAll(RunAsync(real, Runs.RealAsync), RunAsync(real, Runs.OursAsync), RunAsync(Runs.OurProgram, Runs.RealAsync), RunAsync(Runs.OurProgram, Runs.OursAsync));
        for (int i = 0; i < _jobs.Length; i++)
        {
            Assert.Contains("node(s) completed / acknowledged", results[0][i], StringComparison.Ordinal);
            Assert.All(results, result => Assert.Equal(results[0][i], result[i]));
        }
    }

    [Fact]
    public async Task An_agent_runs_nothing_unless_its_configuration_allows_it()
    {
        using Workplace place = Workplace.Create();
        await using DevAgent agent = await DevAgent.StartInProcessAsync(place);
        RunResult result = await Runs.OursAsync(new ProgramRun(["exec", "-wait=500ms", "echo hello"]), agent.Words, agent.Address);
        Assert.Equal(new RunResult("0 / 0 node(s) completed / acknowledged\n", string.Empty, 0), result);
    }

    private static async Task<string[]> RunAsync(string agentProgram, Func<ProgramRun, Normaliser, string, Task<RunResult>> run)
    {
        using Workplace place = Workplace.Create();
        await using DevAgent agent = await DevAgent.StartAsync(agentProgram, place, "-hcl", "disable_remote_exec = false");
        RunResult[] results = await Task.WhenAll(_jobs.Select(job => run(job, agent.Words, agent.Address)));
        return [.. results.Select(Comparable)];
    }

    /// <summary>The real program prints the end of a job before or after its output. IDs and times differ.</summary>
    private static string Comparable(RunResult result)
    {
        IEnumerable<string> lines = result.Output.Split('\n').Select(static line => line.Contains(": ", StringComparison.Ordinal) && line[0] is 'C' or 'F' ? line[..line.IndexOf(':')] : line)
            .Where(static line => !line.StartsWith("Completed in ", StringComparison.Ordinal));
        return $"{string.Join('\n', lines.Order(StringComparer.Ordinal))}\n{result.Error}\n{result.ExitCode}";
    }
}
