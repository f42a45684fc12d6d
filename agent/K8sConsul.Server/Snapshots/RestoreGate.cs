using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.Server.Writes;
using K8sConsul.State.Commands;
using K8sConsul.State.Limits;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Snapshots;

/// <summary>The version gate for a restore. Its commands carry only bytes, so the version is taken from the snapshot.</summary>
internal static class RestoreGate
{
    /// <summary>
    /// Checks the snapshot before any of it enters the log. Otherwise newer followers could restore a snapshot that this server refuses,
    /// and older ones could skip a part of it.
    /// </summary>
    /// <exception cref="ApiRefusedException">500: the snapshot is damaged, or this server or another one cannot read it.</exception>
    public static async Task RequireReadersAsync(FormatGate formats, Stream state, CancellationToken cancellationToken)
    {
        try
        {
            // The header says whether this server can read the snapshot. Reading the rest builds a whole copy of the state, so that is
            // done only if another server may be older.
            var reader = new SnapshotReader();
            byte[] buffer = new byte[RestoreCommand.PieceBytes];
            state.Position = 0;
            reader.Feed(buffer.AsSpan(0, await state.ReadAsync(buffer, cancellationToken).ConfigureAwait(false)));
            if (await formats.AllServersReadAsync(FormatVersions.Current, cancellationToken).ConfigureAwait(false))
            {
                return;
            }

            while (await state.ReadAsync(buffer, cancellationToken).ConfigureAwait(false) is > 0 and var read)
            {
                reader.Feed(buffer.AsSpan(0, read));
            }

            // Release 2.0 restores snapshots without the mesh while a server is down, and recoveries rely on that.
            FormatVersion version = reader.Finish().RequiredVersion();
            if (version >= FormatVersion.ServiceMesh)
            {
                await formats.RequireReadersAsync(version, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (MsgPackFormatException failure)
        {
            throw ApiRefusedException.Failed($"failed to restore snapshot: {failure.Message}");
        }
    }

    /// <summary>
    /// Release 2.3 reads its own format versions with narrower bounds than this one. It would refuse a snapshot that exceeds them while the
    /// newer servers restore it.
    /// </summary>
    /// <param name="server">A server that may run that release.</param>
    /// <exception cref="ApiRefusedException">400: it could not read a record.</exception>
    public static void RequireRelease23Reads(Stream state, string server, CancellationToken cancellationToken)
    {
        var reader = new SnapshotReader { DiscardsRecords = true, Bounds = ReadBounds.Release23 };
        byte[] buffer = new byte[RestoreCommand.PieceBytes];
        state.Position = 0;
        try
        {
            while (state.Read(buffer) is > 0 and var read)
            {
                cancellationToken.ThrowIfCancellationRequested();
                reader.Feed(buffer.AsSpan(0, read));
            }
        }
        catch (MsgPackFormatException failure)
        {
            throw ApiRefusedException.BadRequest(
                $"failed to restore snapshot: server {server} may run release 2.3 or an earlier one, which cannot read it: "
                + failure.Message);
        }
    }
}
