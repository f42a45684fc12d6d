using K8sConsul.Agent.Configuration;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>What <c>cluster init</c> and <c>cluster join</c> share: the flags, the start of the agent, and the report.</summary>
internal abstract class EnrolmentCommand : Command
{
    private readonly Flag<string> _bind;
    private readonly ListFlag<string> _configFolders;
    private readonly Flag<string> _dataDirectory;
    private readonly Flag<string> _node;
    private readonly Flag<bool> _noStart;
    private readonly ListFlag<string> _retryJoin;

    protected EnrolmentCommand(Terminal terminal)
        : base(terminal)
    {
        _bind = Flags.String(
            "bind", "The address at which other machines reach this one, or a template. Default: its only private address.");
        _configFolders = Flags.Strings(
            "config-dir",
            $"A configuration folder of the agent. Repeatable; the last gets the files. Default: {SystemdUnit.ConfigFolder}.");
        _dataDirectory = Flags.String("data-dir", "The agent's data directory. Default: data_dir of the configuration.");
        _node = Flags.String("node", "The name of this node. Default: the host name, up to its first dot.");
        _noStart = Flags.Bool("no-start", "Only writes the files, and does not start the systemd unit.");
        _retryJoin = Flags.Strings("retry-join", "The address of a server, or an auto-join expression, for retry_join. Repeatable.");
        AddFormatFlag();
    }

    /// <summary>Leaves the machine enrolled. The base class then starts the agent, and reports.</summary>
    /// <param name="machine">It has passed <see cref="Machine.RequireEnrollable"/>.</param>
    /// <param name="arguments">What follows the flags.</param>
    /// <exception cref="CommandFailedException">It is refused or has failed.</exception>
    protected abstract Task<EnrolmentOutcome> EnrolAsync(
        Machine machine, IReadOnlyList<string> arguments, CancellationToken cancellationToken);

    /// <summary>For a repetition, which writes no file.</summary>
    protected void WarnOfIgnoredAddresses(Machine machine, Enrolment earlier)
    {
        if (machine.Bind != earlier.Bind || machine.RetryJoin.Except(earlier.RetryJoin, StringComparer.Ordinal).Any())
        {
            Warn($"-bind and -retry-join do not change an enrolled machine. Edit {machine.Paths.Config}, and restart the agent.");
        }
    }

    protected sealed override int Execute(IReadOnlyList<string> arguments)
    {
        try
        {
            // A signal ends the process at once. Every step can be repeated, so there is nothing to finish first.
            return RunAsync(arguments, CancellationToken.None).GetAwaiter().GetResult();
        }
        catch (Exception failure) when (failure is CommandFailedException or IOException or StorageException)
        {
            return FailWithLines(failure.Message);
        }
        catch (UnauthorizedAccessException failure)
        {
            return Fail($"{failure.Message} Run the command as root, or as the owner of the agent's folders.");
        }
    }

    private async Task<int> RunAsync(IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        var options = new MachineOptions(_configFolders.Values.Count > 0 ? _configFolders.Values : [SystemdUnit.ConfigFolder])
        {
            DataDirectory = _dataDirectory.Value,
            Node = _node.Value,
            Bind = _bind.Value,
            RetryJoin = _retryJoin.Values,
        };
        if (options.ConfigFolders.Concat(options.RetryJoin).Any(string.IsNullOrWhiteSpace))
        {
            return Fail("-config-dir and -retry-join cannot be empty.");
        }

        // The machine is read again under the lock, because another run may have enrolled it meanwhile.
        using EnrolmentLock locked = new Machine(options, ConfigHost.System(), Terminal).Lock();
        var machine = new Machine(options, ConfigHost.System(), Terminal);
        machine.RequireEnrollable();
        EnrolmentOutcome outcome = await EnrolAsync(machine, arguments, cancellationToken);
        RuntimeConfig config = machine.Reload();
        bool starts = !_noStart.Value && machine.IsPackaged && SystemdUnit.IsInstalled;
        if (starts)
        {
            await SystemdUnit.StartAsync(restarts: outcome.Changed, Terminal.Clock, cancellationToken);
            await Registration.WaitAsync(config, machine.Data, ReportObstacle, Terminal.Clock, cancellationToken);
        }

        if (File.Exists(machine.Paths.AttemptSecret))
        {
            // Until here, it lets a join be repeated with the token that the join has spent.
            File.Delete(machine.Paths.AttemptSecret);
        }

        outcome = outcome with { Files = [.. machine.Files(), .. outcome.Files] };
        return WantsJson ? PrintJson(json => WriteJson(json, config, outcome, starts)) : Print(machine, config, outcome, starts);
    }

    private static string RoleOf(RuntimeConfig config) => config.Server.Enabled ? "server" : "client";

    private static void WriteJson(GoJsonWriter json, RuntimeConfig config, EnrolmentOutcome outcome, bool isStarted)
    {
        json.BeginObject();
        json.Name("Changed"u8);
        json.Bool(outcome.Changed);
        json.Name("Node"u8);
        json.String(config.Identity.NodeName);
        json.Name("Role"u8);
        json.String(RoleOf(config));
        json.Name("Datacenter"u8);
        json.String(config.Identity.Datacenter);
        json.Name("Started"u8);
        json.Bool(isStarted);
        json.Name("Files"u8);
        json.BeginArray();
        foreach (string file in outcome.Files)
        {
            json.String(file);
        }

        json.EndArray();
        json.EndObject();
    }

    private void ReportObstacle(string obstacle) => Terminal.Error($"Waiting for the node's registration: {obstacle}");

    private int Print(Machine machine, RuntimeConfig config, EnrolmentOutcome outcome, bool isStarted)
    {
        string member = $"{config.Identity.NodeName} is a {RoleOf(config)} of the datacenter {config.Identity.Datacenter}";
        Terminal.PrintLine(outcome.Changed ? $"{member}. Its files are:" : $"{member} already, so nothing has changed. Its files are:");
        foreach (string file in outcome.Files)
        {
            Terminal.PrintLine($"  {file}");
        }

        Terminal.PrintLine(isStarted ? "The agent runs, and its node is registered." : $"Run the agent with: {machine.AgentCommand}");
        foreach (string step in outcome.NextSteps)
        {
            Terminal.PrintLine(step);
        }

        return ExitCode.Success;
    }
}
