using K8sConsul.Cli.Hints;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Snapshots;

internal sealed class SnapshotRestoreCommand(Terminal terminal) : ClientCommand(terminal, ClientFlagSets.Server)
{
    private const int WarningCharsMax = 16 * 1024;

    protected override string UsageText => """
        Usage: consul snapshot restore [options] FILE

          Replaces all data on the servers with that of a snapshot: key-value entries,
          catalog, prepared queries, sessions and ACLs.

          Use it for disaster recovery, preferably into new servers. If a server fails
          during the restore, check the data and restore again.

          With ACLs enabled, this needs a management token. The snapshot's tokens
          replace the current ones: any token that is not in the snapshot stops
          working, including yours and those of the agents.

            $ consul snapshot restore backup.snap

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (SnapshotFiles.TryOneFile(arguments, Terminal) is not { } path)
        {
            return ExitCode.Failure;
        }

        using ConsulClient? client = TryConnect();
        if (client is null)
        {
            return ExitCode.Failure;
        }

        using FileStream? file = GoFile.TryOpen(path, out string error);
        if (file is null)
        {
            return Fail($"Error opening snapshot file: {error}");
        }

        try
        {
            using ConsulStream answer = Upload(client, file);
            using var body = new StreamReader(answer.Body);
            char[] warning = new char[WarningCharsMax];
            if (body.ReadBlock(warning) is > 0 and int length)
            {
                Terminal.ErrorLines(new string(warning, 0, length));
            }
        }
        catch (ConsulException failure)
        {
            return Fail($"Error restoring snapshot: {failure.Message}");
        }

        Terminal.Print("Restored snapshot");
        if (AclProbe.AreAclsEnabled(client, Terminal.Clock))
        {
            Terminal.Error(
                "Warning: The snapshot's ACL tokens have replaced the cluster's. Tokens that are not in the snapshot have stopped working, "
                + "which may include yours and the agents'.");
            Terminal.Hint("Use a management token from the snapshot, and give agents valid tokens with \"consul acl set-agent-token\".");
        }

        return ExitCode.Success;
    }

    private ConsulStream Upload(ConsulClient client, Stream file)
    {
        using var progress = new ProgressLine(Terminal, "Sending the snapshot");
        Stream archive = progress.Track(file, nextStep: "Waiting for the servers to restore the snapshot");
        return client.Open(SnapshotApi.Restore(archive, Http.Query));
    }
}
