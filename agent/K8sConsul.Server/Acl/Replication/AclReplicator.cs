using System.Globalization;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.MessagePack;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Datacenters;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Acl.Replication;

/// <summary>
/// The leader's duty in a datacenter that does not manage access control itself: keeps a copy of the primary's policies and roles, and of its tokens
/// if the configuration says so. A query that blocks tells of changes.
/// </summary>
/// <param name="primary">Answers calls as a server of the primary datacenter.</param>
/// <param name="source">Who asks.</param>
public sealed partial class AclReplicator(
    AclOptions options,
    Func<ApiRequest, CancellationToken, ValueTask<ApiResponse>> primary,
    ApiSource source,
    StateStore store,
    ICommandLog log,
    ReplicationStatus status,
    TimeProvider time,
    ILogger<AclReplicator> logger)
{
    /// <summary>Deletions in one command, and records that are stored at the same time.</summary>
    private const int BatchMax = 256;

    /// <summary>Sorts after every ID, so that the page after it is empty.</summary>
    private const string LastKey = "~";

    /// <summary>Changes that follow each other closely are copied together. A write that waits for its copy gets one at once.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(0.5);

    private static readonly ExponentialBackoff Backoff = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(8));

    public AclCatchUps CatchUps { get; init; } = new();

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (!options.IsEnabled || !options.HasPrimaryElsewhere)
        {
            return;
        }

        using var turn = new CopyTurn();
        status.Begin();
        try
        {
            await Task.WhenAll(
                ReplicateAsync(ReplicatedKind.Policies, CatchUps.Policies),
                ReplicateAsync(ReplicatedKind.Roles, CatchUps.Roles),
                ReplicateAsync(options.ReplicatesTokens ? ReplicatedKind.Tokens : ReplicatedKind.AnonymousToken, CatchUps.Tokens))
                .ConfigureAwait(false);
        }
        finally
        {
            status.End();
        }

        Task ReplicateAsync(ReplicatedKind kind, CatchUpQueue catchUps)
        {
            Task<ulong> CopyInTurnAsync(CancellationToken stop) => turn.RunAsync(token => CopyAndReportAsync(kind, token), stop);
            return Task.WhenAll(
                FollowAsync(kind, CopyInTurnAsync, cancellationToken), catchUps.ServeAsync(CopyInTurnAsync, time, cancellationToken));
        }
    }

    private async Task FollowAsync(ReplicatedKind kind, Func<CancellationToken, Task<ulong>> copy, CancellationToken cancellationToken)
    {
        ulong index = 0;
        int failures = 0;
        while (true)
        {
            try
            {
                await ReadPageAsync(kind, LastKey, waitAbove: index, cancellationToken).ConfigureAwait(false);
                index = await copy(cancellationToken).ConfigureAwait(false);
                failures = 0;
                await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception failure) when (IsExpected(failure) || !cancellationToken.IsCancellationRequested)
            {
                // A refusal that coincides with the end of the duty is no failure of the duty.
                cancellationToken.ThrowIfCancellationRequested();

                // The other kinds go on. Within one kind no record is skipped, because it may be the one that denies.
                bool isExpected = IsExpected(failure);
                string error = isExpected ? failure.Message : failure.GetType().Name;
                if (!isExpected)
                {
                    new ItemGuard(logger, "ACL replication").Report(kind.Name, failure);
                }

                status.Failed(kind, error);

                // The next read must not block, or the error would be reported until the primary's next change.
                index = 0;
                TimeSpan retry = Backoff.Pause(failures++);
                LogFailed(kind.Name, options.PrimaryDatacenter, retry, error);
                await Task.Delay(retry, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static bool IsExpected(Exception failure) => failure is ApiRefusedException or ConsensusException or MsgPackFormatException;

    private async Task<ulong> CopyAndReportAsync(ReplicatedKind kind, CancellationToken cancellationToken)
    {
        ulong index = await CopyAsync(kind, cancellationToken).ConfigureAwait(false);
        status.Copied(kind, index);
        return index;
    }

    /// <returns>The primary's index that the copy has reached.</returns>
    private async Task<ulong> CopyAsync(ReplicatedKind kind, CancellationToken cancellationToken)
    {
        var records = new List<AclRecord>();
        (ulong index, List<AclRecord> page) =
            await ReadPageAsync(kind, string.Empty, waitAbove: 0, cancellationToken).ConfigureAwait(false);
        while (page.Count > 0)
        {
            records.AddRange(page);
            (_, page) = await ReadPageAsync(kind, kind.KeyOf(page[^1]), waitAbove: 0, cancellationToken).ConfigureAwait(false);
        }

        // Without token replication, tokens that were replicated earlier must go.
        ReplicatedKind own = kind == ReplicatedKind.AnonymousToken ? ReplicatedKind.Tokens : kind;
        var difference = AclDifference.Between(kind, own.All(store.Current, null).Records, records);
        foreach (string[] keys in difference.Deleted.Chunk(BatchMax))
        {
            await log.ApplyAsync(new AclDeleteCommand(kind.Delete, keys)).ConfigureAwait(false);
        }

        await CopyLinkedAsync(difference.Stored, cancellationToken).ConfigureAwait(false);
        await StoreAsync(difference.Renamed).ConfigureAwait(false);
        await StoreAsync(difference.Stored).ConfigureAwait(false);
        return index;
    }

    /// <summary>A token that arrived before its policies would be used without their deny rules.</summary>
    private async Task CopyLinkedAsync(IReadOnlyList<AclRecord> records, CancellationToken cancellationToken)
    {
        StateSnapshot state = store.Current;
        if (records.OfType<GrantRecord>().SelectMany(static grant => grant.Policies).Any(link => state.AclPolicy(link.Id).Policy is null))
        {
            await CopyAsync(ReplicatedKind.Policies, cancellationToken).ConfigureAwait(false);
        }

        if (records.OfType<TokenRecord>().SelectMany(static token => token.Roles).Any(link => state.AclRole(link.Id).Role is null))
        {
            await CopyAsync(ReplicatedKind.Roles, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <param name="waitAbove">The primary responds when its index is above this one, or after some minutes.</param>
    private async Task<(ulong Index, List<AclRecord> Page)> ReadPageAsync(
        ReplicatedKind kind, string after, ulong waitAbove, CancellationToken cancellationToken)
    {
        var request = new ApiRequest
        {
            Method = "GET",
            Path = AclReplicaEndpoints.Path + kind.Name,
            Query = ApiQuery.Of(
            [
                new("after", after),
                new("index", waitAbove.ToString(CultureInfo.InvariantCulture)),
                new(FormatVersions.Parameter, store.Current.UsedVersion.ToNumber()),
            ]),
            Token = options.ReplicationToken(),
            Source = source,
        };
        using ApiResponse response = await primary(request, cancellationToken).ConfigureAwait(false);
        return response.Status == 200
            ? (IndexOf(response), ReplicaPage.Read(response.Body.Span))
            : throw ApiRefusedException.Failed(Encoding.UTF8.GetString(response.Body.Span));
    }

    /// <summary>A record that conflicts with a local one is reported after all others are stored.</summary>
    private async Task StoreAsync(IReadOnlyList<AclRecord> records)
    {
        string? conflict = null;
        foreach (AclRecord[] batch in records.Chunk(BatchMax))
        {
            ApplyOutcome[] outcomes =
                await Task.WhenAll(batch.Select(record => log.ApplyAsync(new AclSetCommand(record)).AsTask())).ConfigureAwait(false);
            conflict ??= outcomes.Select(static outcome => outcome.Result.Refused).FirstOrDefault(static refused => refused is not null);
        }

        if (conflict is not null)
        {
            throw ApiRefusedException.Failed(conflict);
        }
    }

    private static ulong IndexOf(ApiResponse answer) => ulong.Parse(
        answer.Headers.First(static header => header.Key == "X-Consul-Index").Value, NumberStyles.None, CultureInfo.InvariantCulture);

    [LoggerMessage(1251, LogLevel.Warning, "cannot copy access control from the primary datacenter, will retry: kind={Kind} primary={Primary} retry={Retry} error={Error}")]
    private partial void LogFailed(string kind, string primary, TimeSpan retry, string error);
}
