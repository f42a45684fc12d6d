using System.Buffers;
using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.State.Commands;

namespace K8sConsul.Cli.Commands.Snapshots;

internal sealed class SnapshotDecodeCommand(Terminal terminal) : Command(terminal)
{
    private readonly ArrayBufferWriter<byte> _line = new();

    protected override string UsageText => """
        Usage: consul snapshot decode FILE

          Prints each record of a snapshot as a line of JSON. The output contains
          secrets, such as ACL tokens.

            $ consul snapshot decode backup.snap
        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (SnapshotFiles.TryOneFile(arguments, Terminal) is not { } path)
        {
            return ExitCode.Failure;
        }

        using FileStream? file = GoFile.TryOpen(path, out string error);
        if (file is not { CanSeek: true })
        {
            return Fail($"Error opening snapshot file: {(file is null ? error : $"{path} is not a regular file")}");
        }

        // The file is read twice, so that nothing of a damaged one is printed.
        if (SnapshotArchive.TryVerify(file, out error) is not { } meta)
        {
            return Fail($"Error verifying snapshot: {error}");
        }

        GoJsonWriter json = BeginLine();
        SnapshotJson.WriteMeta(json, meta);
        EndLine(json, "SnapshotHeader");
        file.Position = 0;
        return SnapshotRecords.TryRead(file, Print, out error) is null ? Fail($"Error extracting snapshot data: {error}") : ExitCode.Success;
    }

    private void Print(CommandType type, ReadOnlySpan<byte> body)
    {
        GoJsonWriter json = BeginLine();
        SnapshotJson.WriteRecord(json, type, body);
        EndLine(json, SnapshotRecords.NameOf(type));
    }

    private GoJsonWriter BeginLine()
    {
        _line.ResetWrittenCount();
        var json = new GoJsonWriter(_line, pretty: false);
        json.BeginObject();
        json.Name("Data"u8);
        return json;
    }

    private void EndLine(GoJsonWriter json, string type)
    {
        json.Name("Type"u8);
        json.String(type);
        json.EndObject();
        Terminal.PrintExact(Encoding.UTF8.GetString(_line.WrittenSpan));
    }
}
