using K8sConsul.Cli.Commands.Cni;
using K8sConsul.Cli.Commands.Nomad;
using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Cli.Commands.Template;
using K8sConsul.Posix;

namespace K8sConsul.Cli;

internal static class Program
{
    private static int Main(string[] arguments) => HostSystem.RunMain(() => Run(arguments));

    private static int Run(string[] arguments)
    {
        string name = ProgramName.Read();
        if (name is ProgramName.Envoy or ProgramName.Cni && !HostSystem.UsesLinuxCalls)
        {
            Terminal.OfProcess().Error($"{name} works only on Linux, in the network namespace of a container");
            return ExitCode.Failure;
        }

        if (name == ProgramName.Envoy)
        {
            ProxyProcess.Prepare(arguments, EnvoyArguments.Parse(arguments).Concurrency);
        }
        else if (arguments is ["connect", "proxy", ..] and not [_, _, "status", ..])
        {
            ProxyProcess.Prepare(arguments);
        }

        using OrphanReaper? reaper = OrphanReaper.StartIfFirst();
        try
        {
            if (name == ProgramName.Template)
            {
                return RunTemplate(arguments);
            }

            if (name == ProgramName.Cni && HostSystem.UsesLinuxCalls)
            {
                return CniProgram.Run(arguments, Terminal.OfProcess());
            }

            if (name == ProgramName.Envoy)
            {
                return new EnvoyProgram(Terminal.OfProcess()).Run(arguments);
            }

            return CommandLine.Run(arguments, Terminal.OfProcess());
        }
        catch (OutputClosedException)
        {
            // Whoever read us went away (consul … | head). A Go program dies of SIGPIPE here, just as quietly.
            return 1;
        }
        catch (OutputFailedException failure)
        {
            return Complain(failure);
        }
    }

    private static int Complain(OutputFailedException failure)
    {
        try
        {
            Terminal.OfProcess().Error($"consul: {failure.Message}");
        }
        catch (IOException)
        {
            // The error stream leads to the same full disk: the exit code has to do.
        }

        return ExitCode.Failure;
    }

    /// <summary>Apart, so that no other command loads what templates need.</summary>
    private static int RunTemplate(string[] arguments)
    {
        return new TemplateCommand(Terminal.OfProcess(), ProgramName.Template).Run(arguments);
    }
}
