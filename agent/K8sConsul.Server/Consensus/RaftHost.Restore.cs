using System.Globalization;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Consensus;

/// <summary>Restores a user's snapshot through the log.</summary>
public sealed partial class RaftHost
{
    // The state holds the pieces of one restore, and any Begin or Abandon drops them: only the holder proposes such commands.
    private readonly SemaphoreSlim _restoreLock = new(1, 1);

    /// <summary>Replaces the state of all servers. Concurrent restores run one after the other. Leader only.</summary>
    /// <exception cref="ConsensusException">See <see cref="ConsensusFailure"/>.</exception>
    public async Task<RestoreOutcome> RestoreAsync(Stream state, CancellationToken cancellationToken)
    {
        await _restoreLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            string? refused = await ProposeRestoreAsync(state, cancellationToken).ConfigureAwait(false);
            string? skipped = refused is null ? SkippedRecords.Describe(_store.SkippedByLastRestore) : null;
            if (skipped is not null)
            {
                LogSkippedRecords(skipped);
            }

            return new RestoreOutcome(refused, skipped);
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            // The client or the file is gone: what was sent is held by every server until somebody drops it.
            await ApplyAsync(RestoreCommand.Abandon).ConfigureAwait(false);
            throw;
        }
        finally
        {
            _restoreLock.Release();
        }
    }

    /// <summary>Drops the pieces of a restore that a former leader did not finish; they prevent snapshots. Call after a barrier.</summary>
    /// <exception cref="ConsensusException">See <see cref="ConsensusFailure"/>.</exception>
    public async Task DropOrphanedRestoreAsync(CancellationToken cancellationToken)
    {
        await _restoreLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (Applied.IsRestoring)
            {
                await ApplyAsync(RestoreCommand.Abandon).ConfigureAwait(false);
            }
        }
        finally
        {
            _restoreLock.Release();
        }
    }

    /// <returns>Why the state refused it, or null.</returns>
    private async Task<string?> ProposeRestoreAsync(Stream state, CancellationToken cancellationToken)
    {
        string name = Guid.NewGuid().ToString("N", CultureInfo.InvariantCulture);
        await ApplyAsync(new RestoreCommand(name, RestoreStep.Begin, [])).ConfigureAwait(false);
        byte[] buffer = new byte[RestoreCommand.PieceBytes];
        while (true)
        {
            int read = await state.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, cancellationToken)
                .ConfigureAwait(false);
            var command = new RestoreCommand(name, read > 0 ? RestoreStep.Piece : RestoreStep.Commit, buffer[..read]);
            string? refused = (await ApplyAsync(command).ConfigureAwait(false)).Result.Refused;
            if (refused is not null || read == 0)
            {
                return refused;
            }
        }
    }

    [LoggerMessage(1099, LogLevel.Warning, "unsupported records of the snapshot were not restored: records=\"{Records}\"")]
    private partial void LogSkippedRecords(string records);
}

/// <summary>How a restore ended.</summary>
/// <param name="Refused">Why the state is unchanged; null if it was replaced.</param>
/// <param name="Skipped">The records that this release cannot store; null if there were none.</param>
public readonly record struct RestoreOutcome(string? Refused, string? Skipped);
