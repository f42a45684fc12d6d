using K8sConsul.Cli.Commands;
using K8sConsul.Cli.Completion;
using K8sConsul.Cli.Hints;

namespace K8sConsul.Cli;

/// <summary>From the program's arguments to one command, by the rules of Consul's command line.</summary>
internal static class CommandLine
{
    public static int Run(IReadOnlyList<string> arguments, Terminal terminal)
    {
        if (CompletionRequest.Of(terminal.Environment) is { } line)
        {
            return Complete(line, arguments, terminal);
        }

        Invocation invocation = Invocation.Parse(arguments is ["help", ..] ? [.. arguments.Skip(1), "-h"] : arguments);
        if (invocation.WantsVersion)
        {
            return Dispatch("version", [], terminal);
        }

        if (invocation.WantsHelp && invocation.Command.Length == 0)
        {
            terminal.Print(HelpText.OfProgram());
            return ExitCode.Success;
        }

        if (invocation.WantsCompletion || invocation.WantsNoCompletion)
        {
            return SetUpShells(invocation, terminal);
        }

        Command? command = CommandTable.Create(invocation.Command, terminal);
        if (command is null)
        {
            return Unknown(invocation.Command, terminal);
        }

        if (invocation.WantsHelp)
        {
            terminal.Print(HelpText.Of(invocation.Command, command));
            return ExitCode.Success;
        }

        if (invocation.HasFlagsBeforeCommand)
        {
            terminal.ErrorLines(
                "Invalid flags before the subcommand. If these flags are for\nthe subcommand, please put them after the subcommand.\n");
            terminal.ErrorLines(HelpText.Of(invocation.Command, command));
            return ExitCode.Failure;
        }

        if (command is CommandGroup && invocation.Arguments is [[not '-', ..] word, ..])
        {
            return UnknownInGroup(invocation.Command, command, word, terminal);
        }

        if (command is ClientCommand client)
        {
            terminal.Advisor = message =>
                ErrorHints.For(message, client.LacksStale && StaleReads.Includes(invocation.Command), isLogin: client is LoginCommand);
        }

        return Finish(command.Run(invocation.Arguments), invocation.Command, command, terminal);
    }

    /// <param name="line">To be completed.</param>
    /// <param name="arguments">Bash and zsh give the program's name, and what they put a choice in the place of.</param>
    /// <param name="terminal">Takes the choices.</param>
    private static int Complete(CompletionRequest line, IReadOnlyList<string> arguments, Terminal terminal)
    {
        foreach (string choice in Completer.Choices(line, arguments.Count > 1 ? arguments[1] : null, terminal))
        {
            terminal.PrintLine(choice);
        }

        return ExitCode.Success;
    }

    private static int SetUpShells(Invocation invocation, Terminal terminal)
    {
        string home = terminal.Environment("HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var shells = new ShellSetup(home, Environment.ProcessPath ?? "consul");
        string error = invocation.WantsCompletion && invocation.WantsNoCompletion
            ? "Either the autocomplete install or uninstall flag may be specified, but not both."
            : invocation.WantsCompletion ? shells.Install() : shells.Uninstall();
        if (error.Length > 0)
        {
            terminal.Error($"Error executing CLI: {error}");
        }

        return error.Length > 0 ? ExitCode.Failure : ExitCode.Success;
    }

    /// <summary>The whole listing only for who is not helped by a line.</summary>
    private static int Unknown(string word, Terminal terminal)
    {
        if (word.Length > 0 && UnknownCommand.Explain(group: string.Empty, word) is { } advice)
        {
            terminal.Error(advice);
            return ExitCode.UnknownCommand;
        }

        terminal.ErrorLines(HelpText.OfProgram());
        if (word.Length > 0)
        {
            terminal.Error($"There is no command \"{word}\".");
        }

        return ExitCode.UnknownCommand;
    }

    private static int UnknownInGroup(string name, Command group, string word, Terminal terminal)
    {
        if (UnknownCommand.Explain(name, word) is { } advice)
        {
            terminal.Error(advice);
        }
        else
        {
            terminal.ErrorLines(HelpText.Of(name, group));
            terminal.Hint($"There is no command \"{name} {word}\". Use one of the subcommands above.");
        }

        return ExitCode.Failure;
    }

    private static int Dispatch(string name, IReadOnlyList<string> arguments, Terminal terminal)
    {
        Command command = CommandTable.Create(name, terminal)!;
        return Finish(command.Run(arguments), name, command, terminal);
    }

    private static int Finish(int outcome, string name, Command command, Terminal terminal)
    {
        if (command.FlagError is { } error)
        {
            terminal.Hint(FlagHint.For(name, error, command.OfferedFlags.Select(static flag => flag.Name)));
        }

        if (outcome != Command.ShowHelp)
        {
            return outcome;
        }

        terminal.ErrorLines(HelpText.Of(name, command));
        return ExitCode.Failure;
    }
}
