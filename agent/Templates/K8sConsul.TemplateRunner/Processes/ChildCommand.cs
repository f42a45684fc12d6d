using K8sConsul.Posix;
using K8sConsul.TemplateRunner.Configuration;

namespace K8sConsul.TemplateRunner.Processes;

/// <summary>What is started for a configured command.</summary>
/// <param name="Arguments">The program and its arguments.</param>
/// <param name="OwnGroup">In a process group of its own, to which signals go: a shell does not pass them on.</param>
internal sealed record ChildCommand(IReadOnlyList<string> Arguments, bool OwnGroup)
{
    private const string Shell = "/bin/sh";

    /// <summary>What is passed on to a child, and ends a program that does not expect it. Not SIGTERM: that ends us, and a child by its kill signal.</summary>
    private static readonly int[] _survived =
        [SignalNames.Hangup, SignalNames.Interrupt, SignalNames.Quit, SignalNames.User1, SignalNames.User2, SignalNames.Alarm];

    /// <summary>One string with blanks is the shell's; one word and a list are started as they are. Null for no command at all.</summary>
    public static ChildCommand? Of(IReadOnlyList<string> command)
    {
        if (command.Count == 0 || (command.Count == 1 && string.IsNullOrWhiteSpace(command[0])))
        {
            return null;
        }

        if (command.Count > 1)
        {
            return new ChildCommand(command, OwnGroup: false);
        }

        string[] words = command[0].Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return words.Length == 1
            ? new ChildCommand(words, OwnGroup: false)
            : new ChildCommand(SpawnRequest.ShellArguments("sh", command[0]), OwnGroup: true);
    }

    /// <summary>
    /// For a program that is sent signals while it runs. Its shell gets them too, and would die of the first one at once, whatever the
    /// program does: now it stays until that has ended. After the kill signal it runs nothing more.
    /// </summary>
    public ChildCommand WithLastingShell(int killSignal)
    {
        return !OwnGroup || OperatingSystem.IsWindows() ? this : this with
        {
            Arguments = [.. Arguments.SkipLast(1), $"trap : {string.Join(' ', _survived)}; trap exit {killSignal}; {Arguments[^1]}"],
        };
    }

    /// <summary>It has our input.</summary>
    /// <param name="environment"><c>NAME=value</c>.</param>
    /// <param name="output">A descriptor for its output and errors; null for ours.</param>
    /// <exception cref="SpawnException">There is no such program, or it may not be run.</exception>
    public SpawnedProgram Start(IReadOnlyList<string> environment, int? output)
    {
        return SpawnedProgram.Start(new SpawnRequest(Arguments)
        {
            // A container without PATH still has its shell in the usual place.
            Path = Arguments[0] is "sh" && Programs.LookUp("sh") is null && File.Exists(Shell) ? Shell : null,
            Environment = environment,
            OwnGroup = OwnGroup,
            Output = output,
        });
    }
}
