using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tls;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Storage;

namespace K8sConsul.Cli.Commands.Operator.Recovery;

/// <summary>A command that works on the data directory of a stopped server.</summary>
internal abstract class OfflineRaftCommand : Command
{
    private readonly ListFlag<string> _configDirectories;
    private readonly ListFlag<string> _configFiles;
    private readonly Flag<string> _dataDirectory;

    protected OfflineRaftCommand(Terminal terminal)
        : base(terminal)
    {
        _configDirectories =
            Flags.Strings("config-dir", "The server's configuration directory, for its data directory, node ID and TLS files.");
        _configFiles = Flags.Strings("config-file", "A configuration file of the server. Can be given more than once.");
        _dataDirectory = Flags.String("data-dir", "The server's data directory. Default: data_dir of the configuration.");
    }

    /// <summary>What precedes the message of an error.</summary>
    protected abstract string FailureText { get; }

    protected sealed override int Execute(IReadOnlyList<string> arguments)
    {
        try
        {
            return ExecuteAsync(arguments).GetAwaiter().GetResult();
        }
        catch (StorageLockedException)
        {
            return Fail("The server is running on this data directory. Stop it first. Nothing was written.");
        }
        catch (CommandFailedException refused)
        {
            return FailWithLines($"{refused.Message}\nNothing was written.");
        }
        catch (Exception failure) when (failure is RecoveryException or TlsRefusedException or IOException or UnauthorizedAccessException)
        {
            return Fail($"{FailureText}: {failure.Message}");
        }
    }

    /// <exception cref="CommandFailedException">The command is refused, and has written nothing.</exception>
    protected abstract Task<int> ExecuteAsync(IReadOnlyList<string> arguments);

    /// <returns>Null if the user has named no configuration.</returns>
    protected RuntimeConfig? LoadConfig()
    {
        var inputs = new ConfigInputs { Paths = [.. _configFiles.Values, .. _configDirectories.Values] };
        if (inputs.Paths.Count == 0)
        {
            return null;
        }

        if (_dataDirectory.Value.Length > 0)
        {
            inputs.Flags.Set("data_dir", _dataDirectory.Value);
        }

        // The server may get these from its command line. Nothing listens here, so they only have to be valid.
        inputs.Flags.Set("server", true);
        inputs.Flags.Set("bind_addr", "127.0.0.1");
        ConfigOutcome outcome = new ConfigLoader(ConfigHost.System()).Load(inputs);
        return outcome.Config ?? throw new CommandFailedException($"Error loading the configuration: {outcome.Error}");
    }

    protected string DataDirectory(RuntimeConfig? config)
    {
        string data = config?.Identity.DataDirectory ?? _dataDirectory.Value;
        if (data.Length == 0)
        {
            throw new CommandFailedException("Name the stopped server's data with -data-dir or -config-dir.");
        }

        return data;
    }

    protected void Confirm(string question, string refusal)
    {
        Terminal.Print(question);
        using var input = new StreamReader(Terminal.Input, leaveOpen: true);
        if (input.ReadLine()?.Trim() != "yes")
        {
            throw new CommandFailedException(refusal);
        }
    }

    protected void PrintEntry(RaftEntry entry)
    {
        List<(string Field, string Value)> rows = OfflineLog.Describe(entry);
        int width = rows.Max(static row => row.Field.Length) + 2;
        foreach ((string field, string value) in rows)
        {
            Terminal.PrintLine(field.PadRight(width) + value);
        }
    }
}
