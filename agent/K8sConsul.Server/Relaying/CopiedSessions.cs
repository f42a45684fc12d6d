using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Relaying;

/// <summary>Ends sessions of a copy that is not in use yet. They end through the log, so every server starts their lock delays.</summary>
internal sealed class CopiedSessions(ICommandLog log)
{
    /// <summary>These share a flush of the log.</summary>
    private const int DestroysAtOnce = 256;

    /// <summary>Reads a <see cref="CommitRequest"/>.</summary>
    /// <exception cref="ApiRefusedException">400: the body is none, or names too many sessions.</exception>
    public static List<string> ReadEnded(ReadOnlySpan<byte> body)
    {
        try
        {
            CommitRequest? request = body.IsEmpty ? null : JsonSerializer.Deserialize(body, MigrationJsonContext.Default.CommitRequest);
            List<string> ended = request?.EndedSessions ?? [];
            if (ended.Count > CommitRequest.SessionsMax || !ended.TrueForAll(static id => Guid.TryParseExact(id, "D", out _)))
            {
                throw ApiRefusedException.BadRequest($"EndedSessions must be at most {CommitRequest.SessionsMax} IDs of sessions");
            }

            return ended;
        }
        catch (JsonException failure)
        {
            throw ApiRefusedException.BadRequest($"Request decode failed: {failure.Message}");
        }
    }

    public async Task EndAsync(List<string> sessions)
    {
        foreach (string[] batch in sessions.Chunk(DestroysAtOnce))
        {
            await Task.WhenAll(batch.Select(DestroyAsync)).ConfigureAwait(false);
        }
    }

    private async Task DestroyAsync(string id)
    {
        var command = new SessionCommand(Destroy: true, new SessionRecord { Id = id, Node = string.Empty });
        if ((await log.ApplyAsync(command).ConfigureAwait(false)).Result.Refused is { } reason)
        {
            throw ApiRefusedException.Failed($"a session of the copy cannot be ended: {reason}");
        }
    }
}
