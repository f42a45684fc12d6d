using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;
using K8sConsul.State.Snapshots;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Snapshots;

/// <summary>Converts a snapshot of HashiCorp's Consul at the leader, so that servers of all releases restore the same records.</summary>
internal sealed partial class ArchiveImport(ILogger<ArchiveImport> logger)
{
    /// <summary>Keeps the response within what <c>consul snapshot restore</c> prints.</summary>
    private const int WarningsPerSeverityMax = 30;

    /// <summary>Replaces the content of <paramref name="state"/> by its conversion. A snapshot of K8sConsul stays as it is.</summary>
    /// <param name="scratch">A file whose content is overwritten.</param>
    /// <param name="used">The format version that this cluster uses.</param>
    /// <returns>Warnings about what was left out or added.</returns>
    /// <exception cref="ApiRefusedException">500: the snapshot is damaged, or needs a newer release.</exception>
    public IReadOnlyList<string> Convert(Stream state, Stream scratch, FormatVersion used, CancellationToken cancellationToken)
    {
        var findings = new Findings(WarningsPerSeverityMax);
        try
        {
            SnapshotHeader header = RecordStream.HeaderOf(Pieces(state, cancellationToken).FirstOrDefault().Span);
            if (!SnapshotImport.IsNeededFor(RecordStream.Split(Pieces(state, cancellationToken))))
            {
                return [];
            }

            // Both files are overwritten and then cut. Emptying them first would make the kernel allocate all their pages again.
            scratch.Position = 0;
            IEnumerable<StateRecord> records = SnapshotImport.Convert(RecordStream.Split(Pieces(state, cancellationToken)), findings, used);
            foreach (ReadOnlyMemory<byte> piece in RecordStream.Join(header, TrialRestore.InBatches(header, records, findings)))
            {
                scratch.Write(piece.Span);
            }
        }
        catch (MsgPackFormatException failure)
        {
            throw ApiRefusedException.Failed($"failed to restore snapshot: {failure.Message}");
        }

        scratch.SetLength(scratch.Position);
        scratch.Position = 0;
        state.Position = 0;
        scratch.CopyTo(state);
        state.SetLength(scratch.Length);
        List<string> warnings = [.. findings.All.Select(static finding => finding.Text)];
        if (findings.IsTruncated)
        {
            warnings.Add("there are more warnings; 'consul migrate check' lists all for a running datacenter");
        }

        warnings.ForEach(warning => LogWarning(logger, warning));
        return [.. warnings.Select(static warning => "Warning: " + warning)];
    }

    /// <summary>The file from its start. A piece is valid until the next one is asked for.</summary>
    private static IEnumerable<ReadOnlyMemory<byte>> Pieces(Stream state, CancellationToken cancellationToken)
    {
        byte[] buffer = new byte[RestoreCommand.PieceBytes];
        state.Position = 0;
        while (state.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false) is > 0 and var read)
        {
            cancellationToken.ThrowIfCancellationRequested();
            yield return buffer.AsMemory(0, read);
        }
    }

    [LoggerMessage(1098, LogLevel.Warning, "converting a snapshot of HashiCorp's Consul: {Warning}")]
    private static partial void LogWarning(ILogger logger, string warning);
}
