namespace K8sConsul.Cli.Tests.Transcripts;

/// <summary>Each program on agents of the other. What the real one printed on an agent of its own is among the transcripts.</summary>
[FullTier(Part.Integrations)]
public sealed class LiveTests
{
    [Fact]
    public async Task Our_program_does_on_a_real_agent_what_the_real_one_did()
    {
        List<string> differences = await CompareWithRecordedAsync(RealConsulProgram.Locate(), Runs.OursAsync, static _ => true);
        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }

    [Fact]
    public async Task Our_agent_answers_the_commands_of_the_real_program()
    {
        List<string> differences = await CompareWithRecordedAsync(Runs.OurProgram, Runs.RealAsync, static transcript => transcript.Exchanges is { Count: > 0 });
        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }

    /// <summary>An ID that an agent makes up sorts elsewhere on another one, so both programs talk to one: ours to its recorded answers.</summary>
    [Fact]
    public async Task Our_program_asks_and_tells_of_ACLs_what_the_real_one_does()
    {
        List<Transcript> transcripts = await RecordAsync(StartWithAclsAsync, AclInvocations.OnAgent);
        List<string> differences = await Replayer.CompareAsync(transcripts);
        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }

    /// <summary>HashiCorp's program on our agent and on its own. What is answered otherwise on purpose stands in <see cref="AclAnswerDifferences"/>.</summary>
    [Fact]
    public async Task Our_agent_answers_the_ACL_commands_of_the_real_program()
    {
        List<Transcript> real = await RecordAsync(StartWithAclsAsync, AclInvocations.OnAgent);
        List<Transcript> ours = await RecordAsync(place => DevAgent.StartWithAclsAsync(Runs.OurProgram, place), AclInvocations.OnAgent);
        List<string> differences = AclAnswerDifferences.Between(real, ours);
        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
    }

    /// <summary>Writes the transcripts of Testdata anew; run it with K8SCONSUL_RECORD naming that folder, and review the change.</summary>
    [Fact]
    public async Task Transcripts_are_recorded_when_asked_for()
    {
        string? folder = Environment.GetEnvironmentVariable("K8SCONSUL_RECORD");
        Assert.SkipWhen(folder is null, "K8SCONSUL_RECORD does not name a folder to record to");
        Transcript.Save(Path.Combine(folder, "transcripts.json"), await RecordAsync(DevAgent.StartAsync, Invocations.All));
        Transcript.Save(Path.Combine(folder, "acl-transcripts.json"), await RecordAsync(StartWithAclsAsync, AclInvocations.All));
    }

    private static RunResult WithoutIndexes(RunResult result) => new(Normaliser.WithoutIndexes(result.Output), Normaliser.WithoutIndexes(result.Error), result.ExitCode);

    private static Task<DevAgent> StartWithAclsAsync(Workplace place) => DevAgent.StartWithAclsAsync(RealConsulProgram.Locate(), place);

    private static async Task<List<Transcript>> RecordAsync(Func<Workplace, Task<DevAgent>> start, IEnumerable<ProgramRun> invocations)
    {
        using Workplace place = Workplace.Create();
        await using DevAgent agent = await start(place);
        await using var recorder = new Recorder(agent.Address, agent.Words);
        List<Transcript> transcripts = [];
        foreach (ProgramRun invocation in invocations)
        {
            await recorder.PrepareAsync(invocation);
            RunResult result = await Runs.RealAsync(invocation, agent.Words, recorder.Address);
            transcripts.Add(new Transcript
            {
                Arguments = [.. invocation.Arguments.Select(argument => agent.Words.Name(argument))],
                Input = invocation.Input,
                Environment = invocation.Variables.Length == 0 ? null : invocation.Variables.ToDictionary(text => text.Split('=')[0], text => text.Split('=', 2)[1]),
                Exchanges = recorder.TakeExchanges(),
                Output = result.Output,
                Error = result.Error,
                ExitCode = result.ExitCode,
            });
        }

        return transcripts;
    }

    /// <summary>The recorded runs once more, with one of the programs changed for ours.</summary>
    private static async Task<List<string>> CompareWithRecordedAsync(
        string agentProgram, Func<ProgramRun, Normaliser, string, Task<RunResult>> run, Func<Transcript, bool> which)
    {
        using Workplace place = Workplace.Create();
        await using DevAgent agent = await DevAgent.StartAsync(agentProgram, place);
        List<string> differences = [];
        foreach (Transcript transcript in Transcript.Load(Path.Combine(AppContext.BaseDirectory, "Testdata", "transcripts.json")).Where(which))
        {
            RunResult recorded = new(transcript.Output, transcript.Error, transcript.ExitCode);
            RunResult result = await run(Replayer.RunOf(transcript), agent.Words, agent.Address);
            differences.AddRange(Differences.Between($"{transcript}", WithoutIndexes(recorded), WithoutIndexes(result)));
        }

        return differences;
    }
}
