using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.MessagePack;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Snapshots;

/// <summary>What the mesh adds to the restore of a snapshot.</summary>
internal static class MeshRestore
{
    /// <summary>An older server would skip the mesh's records. The snapshot is only read if there may be such a server.</summary>
    /// <exception cref="ApiRefusedException">The snapshot has mesh records, and a server cannot read them.</exception>
    public static async Task RequireReadersAsync(ReadableLog log, Stream state, CancellationToken cancellationToken)
    {
        try
        {
            await log.RequireReadersAsync(CommandType.MeshRecords, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException)
        {
            if (await HasMeshRecordsAsync(state, cancellationToken).ConfigureAwait(false))
            {
                throw;
            }
        }
    }

    /// <summary>One warning for each entry that a write would refuse.</summary>
    public static IEnumerable<string> Warnings(StateSnapshot restored) =>
        from entry in restored.ConfigEntries(string.Empty).Entries
        let error = entry.Normalize().Validate()
        where error is not null
        select $"Warning: the restored {entry.Kind} entry {GoText.Quote(entry.Name)} must be changed or deleted: {error}";

    private static async Task<bool> HasMeshRecordsAsync(Stream state, CancellationToken cancellationToken)
    {
        try
        {
            var reader = new SnapshotReader();
            byte[] buffer = new byte[RestoreCommand.PieceBytes];
            state.Position = 0;
            while (await state.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var read)
            {
                reader.Feed(buffer.AsSpan(0, read));
            }

            return reader.Finish().KnowsMesh;
        }
        catch (MsgPackFormatException failure)
        {
            throw ApiRefusedException.Failed($"failed to restore snapshot: {failure.Message}");
        }
    }
}
