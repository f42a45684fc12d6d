using System.Globalization;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Writes;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.ConfigEntries;

/// <summary>The duty of a secondary datacenter's leader: keeps a copy of the primary's config entries.</summary>
/// <param name="readPage">Sends a query to the primary's <see cref="ConfigEntryReplicaEndpoint"/>.</param>
internal sealed partial class ConfigEntryReplicator(
    Func<ApiQuery, CancellationToken, ValueTask<ApiResponse>> readPage,
    StateStore store,
    ICommandLog log,
    FormatGate formats,
    TimeProvider time,
    ILogger logger)
{
    /// <summary>Bounds how long an upgrade of the local servers, which allows newer entries, goes unnoticed.</summary>
    private const string Wait = "60s";

    /// <summary>Sorts after every key, so that the page after it is empty.</summary>
    private const string LastKey = "~";

    /// <summary>The first pause also follows a success, so that changes that follow each other closely are copied together.</summary>
    private static readonly ExponentialBackoff Backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(8));

    /// <summary>The primary's index that the copy has reached; 0 while replication fails or does not run.</summary>
    public ulong Index { get; private set; }

    /// <summary>Why the last attempt failed; null if it succeeded, or replication does not run.</summary>
    public string? Error { get; private set; }

    /// <summary>The writes that wait for their copy. They get one without the pause.</summary>
    public CatchUpQueue CatchUps { get; init; } = new();

    /// <summary>Exports name peerings, which each datacenter has for itself.</summary>
    public static bool Replicates(ConfigEntry entry) => entry is not ExportedServicesEntry;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var turn = new CopyTurn();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task serving = CatchUps.ServeAsync(token => turn.RunAsync(CopyAsync, token), time, stop.Token);
        try
        {
            await FollowAsync(turn, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowAsync(CopyTurn turn, CancellationToken cancellationToken)
    {
        int failures = 0;
        try
        {
            while (true)
            {
                try
                {
                    await ReadPageAsync([], LastKey, FormatVersions.Current, waitAbove: Index, cancellationToken).ConfigureAwait(false);
                    Index = await turn.RunAsync(CopyAsync, cancellationToken).ConfigureAwait(false);
                    (failures, Error) = (0, null);
                }
                catch (Exception failure) when (failure is ApiRefusedException or MsgPackFormatException)
                {
                    if (failure.Message != Error)
                    {
                        LogFailed(failure.Message);
                    }

                    (Index, failures, Error) = (0, failures + 1, failure.Message);
                }

                await Task.Delay(Backoff.Pause(failures), time, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            Index = 0;
            Error = null;
        }
    }

    /// <returns>The index of the first page, so that a change between two pages starts the next round at once.</returns>
    internal async Task<ulong> CopyAsync(CancellationToken cancellationToken)
    {
        // With the leader's own version, one older follower would make the gate refuse the entries, and no later deny would arrive.
        FormatVersion format = await formats.HighestEntryVersionAsync(cancellationToken).ConfigureAwait(false);
        var wanted = new List<ConfigEntry>();
        (ulong index, bool hasMore) =
            await ReadPageAsync(wanted, string.Empty, format, waitAbove: 0, cancellationToken).ConfigureAwait(false);
        while (hasMore)
        {
            string after = ConfigEntryReplicaEndpoint.KeyOf(wanted[^1]);
            (_, hasMore) = await ReadPageAsync(wanted, after, format, waitAbove: 0, cancellationToken).ConfigureAwait(false);
        }

        foreach (List<ConfigEntryChange> batch in Batches(Difference(store.Current, wanted)))
        {
            await log.ApplyAsync(new ConfigEntryCommand(batch)).ConfigureAwait(false);
        }

        return index;
    }

    /// <summary>Appends the page that follows the key <paramref name="after"/>.</summary>
    private async Task<(ulong Index, bool HasMore)> ReadPageAsync(
        List<ConfigEntry> entries, string after, FormatVersion format, ulong waitAbove, CancellationToken cancellationToken)
    {
        var query = ApiQuery.Of(
        [
            new("after", after),
            new("index", waitAbove.ToString(CultureInfo.InvariantCulture)),
            new("wait", Wait),
            new(FormatVersions.Parameter, format.ToNumber()),
        ]);
        using ApiResponse response = await readPage(query, cancellationToken).ConfigureAwait(false);
        if (response.Status != 200)
        {
            throw ApiRefusedException.Failed(
                response.Status == 404 ? "its servers are of an older release" : Encoding.UTF8.GetString(response.Body.Span));
        }

        var reader = new MsgPackReader(response.Body.Span);
        while (!reader.AtEnd)
        {
            entries.Add(MeshPack.ReadEntry(ref reader));
        }

        string index = response.Headers.First(static header => header.Key == "X-Consul-Index").Value;
        return (ulong.Parse(index, CultureInfo.InvariantCulture), response.Body.Length >= ConfigEntryReplicaEndpoint.PageBytes);
    }

    /// <summary>Deletions come last, so that a deny is not removed before its replacement is stored.</summary>
    private static IEnumerable<ConfigEntryChange> Difference(StateSnapshot state, List<ConfigEntry> wanted) => wanted
        .Where(entry => state.ConfigEntry(entry.Kind, entry.Name).Entry?.HasSameContent(entry) != true)
        .Select(static entry => new ConfigEntryChange(entry))
        .Concat(state.ConfigEntries(string.Empty).Entries
            .Where(Replicates)
            .ExceptBy(wanted.Select(ConfigEntryReplicaEndpoint.KeyOf), ConfigEntryReplicaEndpoint.KeyOf, StringComparer.Ordinal)
            .Select(static entry => new ConfigEntryChange(entry, IsDeletion: true)));

    /// <summary>Changes of up to a page are applied atomically. The primary has validated them.</summary>
    private static IEnumerable<List<ConfigEntryChange>> Batches(IEnumerable<ConfigEntryChange> changes)
    {
        (List<ConfigEntryChange> batch, int bytes) = ([], 0);
        foreach (ConfigEntryChange change in changes)
        {
            int size = new ConfigEntryCommand([change]).Encode().Length;
            if (batch.Count > 0 && bytes + size > ConfigEntryReplicaEndpoint.PageBytes)
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }

            batch.Add(change);
            bytes += size;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }

    [LoggerMessage(1282, LogLevel.Warning, "cannot replicate config entries from the primary datacenter, will retry: error={Error}")]
    private partial void LogFailed(string error);
}
