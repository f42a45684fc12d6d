using System.Globalization;
using System.Security.Cryptography;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Contracts.Snapshot;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Commands.Snapshots;

internal sealed class SnapshotSaveCommand : ClientCommand
{
    private static readonly string[] _suffixes = ["version", "dc", "node", "status"];

    private readonly Flag<string> _append;

    public SnapshotSaveCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        _append = Flags.String("append-filename", "What to add to the file name, separated by commas: version, dc, node, status.");
    }

    protected override string UsageText => """
        Usage: consul snapshot save [options] FILE

          Saves a point-in-time snapshot of the servers' data: key-value entries,
          catalog, prepared queries, sessions and ACLs.

          With ACLs enabled, this needs a management token.

          Save the leader's data to "backup.snap":

            $ consul snapshot save backup.snap

          Without a leader, save any server's data, which may be out of date:

            $ consul snapshot save -stale backup.snap

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (SnapshotFiles.TryOneFile(arguments, Terminal) is not { } given || TryAppendToName(given) is not { } file)
        {
            return ExitCode.Failure;
        }

        // The rename at the end would put a file in the place of a device such as /dev/null.
        if (File.Exists(file) && !FileStatus.IsRegular(file, followLinks: true))
        {
            return Fail($"Error saving snapshot: {file} is not a regular file");
        }

        using ConsulClient? client = TryConnect();
        if (client is null)
        {
            return ExitCode.Failure;
        }

        try
        {
            using ConsulStream snapshot = Request(client);
            NoteAge(snapshot.Meta);
            return Save(snapshot, file);
        }
        catch (ConsulException failure)
        {
            return Fail($"Error saving snapshot: {failure.Message}");
        }
    }

    /// <returns>The name with the suffixes of <c>-append-filename</c> before its extension, or null after printing an error.</returns>
    private string? TryAppendToName(string file)
    {
        string[] wanted = _append.Value.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (wanted.Length == 0)
        {
            return file;
        }

        if (wanted.Except(_suffixes, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
        {
            Terminal.Error($"Invalid -append-filename \"{unknown}\": expected {string.Join(", ", _suffixes)}");
            return null;
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, AgentApi.Self(), "Error querying Consul agent", out AgentSelf self))
        {
            return null;
        }

        IEnumerable<string> values = _suffixes.Intersect(wanted, StringComparer.Ordinal).Select(suffix => suffix switch
        {
            "version" => self.Config.Version,
            "dc" => Http.ToOptions(Terminal).Datacenter is { Length: > 0 } asked ? asked : self.Config.Datacenter,
            "node" => self.Config.NodeName,
            _ => self.Stats?.GetValueOrDefault("consul")?.GetValueOrDefault("leader") == "true" ? "leader" : "follower",
        });
        string extension = Path.GetExtension(file);
        return $"{file[..^extension.Length]}-{string.Join('-', values).Replace('/', '_')}{extension}";
    }

    private ConsulStream Request(ConsulClient client)
    {
        using var progress = new ProgressLine(Terminal, "Waiting for the servers to take a snapshot");
        return client.Open(SnapshotApi.Save(Http.Query));
    }

    /// <summary>The file of that name appears only when it is whole and verified.</summary>
    private int Save(ConsulStream snapshot, string file)
    {
        string unverified = file + ".unverified.tmp" + RandomNumberGenerator.GetInt32(int.MaxValue).ToString(CultureInfo.InvariantCulture);
        try
        {
            if (!TryWrite(snapshot, unverified) || !TryVerify(unverified))
            {
                return ExitCode.Failure;
            }

            NativeFiles.Replace(unverified, file);
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            return Fail($"Error renaming \"{unverified}\" to \"{file}\": rename {unverified} {file}: {GoErrors.OfFile(failure)}");
        }
        finally
        {
            TryDelete(unverified);
        }

        Terminal.Print(string.Create(CultureInfo.InvariantCulture, $"Saved and verified snapshot to index {snapshot.Meta.LastIndex}"));
        return ExitCode.Success;
    }

    private bool TryWrite(ConsulStream snapshot, string path)
    {
        const string Failed = "Error writing unverified snapshot file";
        FileStream target;
        try
        {
            target = FileModes.CreatePrivate(path);
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            Terminal.Error($"{Failed}: open {path}: {GoErrors.OfFile(failure)}");
            return false;
        }

        try
        {
            // On a full disk, closing the file fails too.
            using (target)
            {
                using var progress = new ProgressLine(Terminal, "Receiving the snapshot");
                progress.Track(snapshot.Body).CopyTo(target);
                target.Flush(flushToDisk: true);
            }

            return true;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            Terminal.Error($"{Failed}: {GoErrors.OfFile(failure)}");
            return false;
        }
    }

    private bool TryVerify(string path)
    {
        using FileStream? saved = GoFile.TryOpen(path, out string error);
        if (saved is null)
        {
            Terminal.Error($"Error opening snapshot file for verify: {error}");
            return false;
        }

        SnapshotMeta? meta;
        using (var progress = new ProgressLine(Terminal, "Verifying the snapshot"))
        {
            meta = SnapshotArchive.TryVerify(progress.Track(saved), out error);
        }

        if (meta is null)
        {
            Terminal.Error($"Error verifying snapshot file: {error}");
        }

        return meta is not null;
    }

    /// <summary>Gone already when it was renamed, or never there.</summary>
    private void TryDelete(string path)
    {
        try
        {
            if (File.Exists(path))
            {
                File.Delete(path);
            }
        }
        catch (Exception failure) when (GoErrors.IsFileFailure(failure))
        {
            Terminal.Error($"remove {path}: {GoErrors.OfFile(failure)}");
        }
    }
}
