using K8sConsul.Cli.Commands.Snapshots;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Migration;

internal sealed class MigrateExportCommand : MigrateCommand
{
    private readonly AcceptedLosses _accepted;

    public MigrateExportCommand(Terminal terminal)
        : base(terminal)
    {
        _accepted = new AcceptedLosses(Flags);
    }

    protected override string UsageText => """
        Usage: consul migrate export [options] FILE

          Saves the state of K8sConsul as a snapshot that HashiCorp's Consul 1.8.7 can
          restore, and lists what that release cannot express. Access that cannot be
          expressed is denied. FILE must not exist; it will contain all tokens and keys.

          It needs the address of a server and a management token. The exit code is 2
          if there are losses that were not accepted.

            $ consul migrate export back.snap

        """;

    protected override int Migrate(IReadOnlyList<string> arguments)
    {
        if (SnapshotFiles.TryOneFile(arguments, Terminal) is not { } path)
        {
            return ExitCode.Failure;
        }

        using var source = new DatacenterClient("source", Http.ToOptions(Terminal));
        DatacenterSettings settings = source.ReadSettings();
        if (!settings.IsK8sConsul)
        {
            return Fail("The source does not run K8sConsul 2.0 or later. Use 'consul snapshot save'.");
        }

        source.RequireOwnData(settings);
        source.CheckTopology(settings, Findings);
        StateArchive export = new LegacyExport(Handover.Prepare(source.Save(), Findings), settings, Findings).Convert();
        if (!Report(_accepted))
        {
            return StopForFindings();
        }

        Write(export, path);
        PrintCounts(export.ToInventory().Ids);
        Terminal.Print($"Exported {settings}. Restore it on servers with the same datacenter name and ACL settings.");
        return ExitCode.Success;
    }

    private void Write(StateArchive export, string path)
    {
        string temporary = $"{path}.{Guid.NewGuid():N}.tmp";
        try
        {
            using (FileStream file = FileModes.CreatePrivate(temporary))
            {
                export.Write(file, Terminal.Clock.GetUtcNow());
                file.Flush(flushToDisk: true);
            }

            File.Move(temporary, path, overwrite: false);
        }
        catch (Exception failure) when (failure is ArgumentException || GoErrors.IsFileFailure(failure))
        {
            if (File.Exists(temporary))
            {
                File.Delete(temporary);
            }

            throw new CommandFailedException($"Error writing {GoText.Quote(path)}: {GoErrors.OfFile(failure)}", failure);
        }
    }
}
