using System.Runtime.Versioning;
using K8sConsul.Cli.Commands.Nomad;
using K8sConsul.Contracts;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>The program <c>consul-cni</c>, which redirects the traffic of pods without privileges, and of Nomad's allocations.</summary>
[SupportedOSPlatform("linux")]
internal static class CniProgram
{
    private const string Usage = """
        Usage: consul-cni <subcommand> [options]

          Redirects the traffic of pods and allocations through their transparent proxies.
          A container runtime or Nomad calls it without arguments, as a chained CNI plugin.

        Subcommands:
            install    Copies the plugin to a node
            run        Keeps the plugin in a node's network configuration, and serves waiting pods
            wait       Waits in a pod until its traffic is redirected
        """;

    public static int Run(string[] arguments, Terminal terminal)
    {
        if (arguments is [] && terminal.Environment("CNI_COMMAND") is { } verb)
        {
            var plugin = new CniPlugin(
                terminal, network => PodAnnotation.RulesOf(network) ?? NomadRules.In(terminal.Environment("CNI_ARGS")));
            return plugin.RunAsync(verb).GetAwaiter().GetResult();
        }

        if (arguments is [])
        {
            // Nomad uses a plugin only if this call succeeds and prints a version, which must be 1.4.2 or later.
            terminal.PrintExact($"consul-cni {ConsulVersion.Product}\n\n{Usage}");
            return ExitCode.Success;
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
