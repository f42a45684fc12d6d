using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Development;

/// <summary>An agent that runs as a process of its own, and writes its log to a file.</summary>
internal sealed class DevAgentProcess
{
    /// <summary>Enough to see why an agent did not start.</summary>
    private const int LogLinesShown = 10;

    private readonly SpawnedProgram _program;
    private readonly string _log;

    private DevAgentProcess(DevAgentPlan plan, SpawnedProgram program, string log)
    {
        Plan = plan;
        _program = program;
        _log = log;
    }

    public DevAgentPlan Plan { get; }

    public int Pid => _program.Pid;

    public Task<ExitStatus> Ended => _program.Ended;

    /// <param name="plan">Which agent it is.</param>
    /// <param name="arguments">Of the program.</param>
    /// <param name="log">Path of the file.</param>
    /// <exception cref="SpawnException">This program cannot be started once more.</exception>
    public static DevAgentProcess Start(DevAgentPlan plan, IEnumerable<string> arguments, string log)
    {
        using var file = File.OpenHandle(log, FileMode.CreateNew, FileAccess.Write);

        // In a group of its own: the terminal's Ctrl-C is for us, who stop the agents one with the other.
        return new DevAgentProcess(plan, SpawnedProgram.Start(new SpawnRequest([.. OwnProgram(), .. arguments])
        {
            Environment = SpawnRequest.OwnEnvironment(),
            OwnGroup = true,
            EmptyInput = true,
            Output = (int)file.DangerousGetHandle(),
        }), log);
    }

    /// <summary>Lets it close its files, for a while.</summary>
    public async Task StopAsync(TimeSpan timeout, TimeProvider time)
    {
        _program.Signal(Programs.SignalTerminate);
        try
        {
            await _program.Ended.WaitAsync(timeout, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            await _program.EndAsync().ConfigureAwait(false);
        }
    }

    public string EndOfLog()
    {
        // Windows lets only a reader that allows writing open the file while the agent runs.
        using var reader = new StreamReader(new FileStream(_log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
        return string.Join('\n', reader.ReadToEnd().TrimEnd('\n').Split('\n').TakeLast(LogLinesShown));
    }

    /// <summary>The file that runs; for the shared runtime, that and our code.</summary>
    private static string[] OwnProgram()
    {
        string program = Environment.ProcessPath ?? throw new SpawnException("this system does not tell where our program is");
        string code = Environment.GetCommandLineArgs()[0];
        return Path.GetFileNameWithoutExtension(program) == "dotnet" ? [program, code] : [program];
    }
}
