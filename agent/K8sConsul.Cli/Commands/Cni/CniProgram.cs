using System.Runtime.Versioning;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>The program <c>consul-cni</c>, which redirects the traffic of pods that have no privileges.</summary>
[SupportedOSPlatform("linux")]
internal static class CniProgram
{
    private const string Usage = """
        Usage: consul-cni <subcommand> [options]

          Redirects the traffic of pods through their transparent proxies. A container
          runtime calls it without arguments, as a chained CNI plugin.

        Subcommands:
            install    Copies the plugin to a node
            run        Keeps the plugin in a node's network configuration, and serves waiting pods
            wait       Waits in a pod until its traffic is redirected
        """;

    public static int Run(string[] arguments, Terminal terminal)
    {
        if (arguments is [] && terminal.Environment("CNI_COMMAND") is { } verb)
        {
            return new CniPlugin(terminal, PodAnnotation.RulesOf).RunAsync(verb).GetAwaiter().GetResult();
        }

        Command? command = arguments switch
        {
            ["install", ..] => new InstallCommand(terminal),
            ["run", ..] => new RunCommand(terminal),
            ["wait", ..] => new WaitCommand(terminal),
            _ => null,
        };
        if (command is null)
        {
            terminal.ErrorLines(Usage);
            return ExitCode.Failure;
        }

        if (arguments is [_, "-h" or "-help" or "--help"])
        {
            terminal.Print(command.Help);
            return ExitCode.Success;
        }

        return command.Run(arguments[1..]);
    }
}
