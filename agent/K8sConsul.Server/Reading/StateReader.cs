using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Watching;
using K8sConsul.Timing;

namespace K8sConsul.Server.Reading;

/// <summary>Reads from the state, and returns the result with its index.</summary>
public delegate (ulong Index, T Found) StateQuery<T>(StateView state, WatchSet? watches);

/// <summary>Creates the response from the result of a query.</summary>
public delegate ApiResponse Rendering<T>(T found);

/// <summary>
/// Runs reads on the state, including blocking queries. A blocking query runs on an immutable snapshot and compares the index. If the index
/// is not newer, it waits for a change to the data that it read, and runs again. Equal blocking queries can share those runs.
/// </summary>
public sealed class StateReader(
    StateStore store, ReadLimits limits, TimeProvider time, Func<TimeSpan, TimeSpan> jitter, Func<ReadFreshness> freshness, RpcMetrics metrics)
{
    /// <summary>Consul adds a jitter of up to one sixteenth to the wait time of a blocking query.</summary>
    private const int JitterFraction = 16;

    /// <summary>Up to this age, which spans several heartbeats, a blocking query that is not stale reports an age of zero.</summary>
    private static readonly TimeSpan BlockingAgeMax = TimeSpan.FromSeconds(1);

    private readonly SharedQueries _shared = new();
    private readonly ScanQueue _scans = new(time);

    public StateSnapshot Current => store.Current;

    /// <summary>The number of distinct shared queries that requests are waiting for.</summary>
    internal int SharedQueryCount => _shared.Count;

    /// <param name="tellConsistency">See <see cref="StateRead{T}.TellsConsistency"/>.</param>
    public ValueTask<ApiResponse> ReadAsync<T>(
        ApiRequest request, StateQuery<T> query, Rendering<T> render, bool tellConsistency, CancellationToken cancellationToken) =>
        ReadAsync(request, new StateRead<T>(query, render) { TellsConsistency = tellConsistency }, cancellationToken);

    /// <param name="isAbsent">See <see cref="StateRead{T}.IsAbsent"/>.</param>
    /// <param name="tellConsistency">See <see cref="StateRead{T}.TellsConsistency"/>.</param>
    public ValueTask<ApiResponse> ReadAsync<T>(
        ApiRequest request,
        StateQuery<T> query,
        Predicate<T> isAbsent,
        Rendering<T> render,
        bool tellConsistency,
        CancellationToken cancellationToken) =>
        ReadAsync(request, new StateRead<T>(query, render) { IsAbsent = isAbsent, TellsConsistency = tellConsistency }, cancellationToken);

    /// <summary>Reads for an endpoint that keeps the rules of <see cref="StateRead{T}.IsShared"/>.</summary>
    /// <param name="isAbsent">See <see cref="StateRead{T}.IsAbsent"/>.</param>
    /// <param name="tellConsistency">See <see cref="StateRead{T}.TellsConsistency"/>.</param>
    public ValueTask<ApiResponse> ReadSharedAsync<T>(
        ApiRequest request,
        StateQuery<T> query,
        Predicate<T>? isAbsent,
        Rendering<T> render,
        bool tellConsistency,
        CancellationToken cancellationToken) =>
        ReadAsync(
            request,
            new StateRead<T>(query, render) { IsAbsent = isAbsent, TellsConsistency = tellConsistency, IsShared = true },
            cancellationToken);

    public ValueTask<ApiResponse> ReadAsync<T>(ApiRequest request, StateRead<T> read, CancellationToken cancellationToken)
    {
        ReadOptions options = ReadOptions.Parse(request);
        metrics.Query.Increment();
        if (options.MinIndex != 0)
        {
            return BlockAsync(request, options, read, cancellationToken);
        }

        return ScanQueue.IsScan(request) ? ScanAsync(request, options, read, cancellationToken) : new(ReadOnce(request, options, read));
    }

    /// <summary>Runs a read that may visit a whole table, when its turn has come.</summary>
    internal ValueTask<T> ScanAsync<T>(ApiRequest request, Func<T> read, CancellationToken cancellationToken) =>
        _scans.RunAsync(request, read, cancellationToken);

    /// <summary>How much longer a blocking query waits, including its jitter.</summary>
    internal TimeSpan WaitOf(ApiRequest request)
    {
        TimeSpan wait = limits.WaitOf(request);
        return wait + jitter(wait / JitterFraction);
    }

    private ValueTask<ApiResponse> ScanAsync<T>(
        ApiRequest request, ReadOptions options, StateRead<T> read, CancellationToken cancellationToken) =>
        _scans.RunAsync(request, () => ReadOnce(request, options, read), cancellationToken);

    private ApiResponse ReadOnce<T>(ApiRequest request, in ReadOptions options, in StateRead<T> read)
    {
        (StateSnapshot state, ReadFreshness now) = TakeState();
        ReadMeta meta = Meta(state, index: 0, options, read.TellsConsistency, now);
        (ulong index, T found, StateView view) = RunQuery(state, request, read.Query, watches: null);
        read.OnResponse?.Invoke(found);
        ApiResponse response = read.Render(found);
        return response.WithMeta(meta with { Index = index, IsFilteredByAcls = view.IsFilteredByAcls });
    }

    private async ValueTask<ApiResponse> BlockAsync<T>(
        ApiRequest request, ReadOptions options, StateRead<T> read, CancellationToken cancellationToken)
    {
        TimeSpan deadlineIn = WaitOf(request);
        long started = time.GetTimestamp();

        // A peer's rights come from the state, so they are not known before the query runs.
        SharedQueries.Group? group = read.IsShared && request.Grants is null ? _shared.Join(request, NewQuery<T>) : null;
        using BlockingQuery<T>? own = group is null ? NewQuery<T>() : null;
        BlockingQuery<T> query = own ?? (BlockingQuery<T>)group!.Query;
        metrics.BeginBlocking();
        try
        {
            bool knownAbsent = false;
            await WaitForRoomAsync(request, cancellationToken).ConfigureAwait(false);
            Evaluation<T>? result = query.Current(request, read.Query);
            while (true)
            {
                TimeSpan left = TimerDelay.RoundUp(deadlineIn - time.GetElapsedTime(started));
                bool absent = read.IsAbsent?.Invoke(result.Found) ?? false;
                if ((Math.Max(result.Index, 1) > options.MinIndex && !(absent && knownAbsent)) || left <= TimeSpan.Zero)
                {
                    return Respond(result, options, read, isShared: group is { WasShared: true });
                }

                knownAbsent = absent;
                WatchSet watches = result.Watches;
                int restores = result.State.Restores;

                // The result would keep its version of the state in memory during the wait, with all that is deleted meanwhile.
                result = null;
                Task changed = watches.Signalled;
                await changed.WaitAsync(left, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellationToken.ThrowIfCancellationRequested();
                await WaitForRoomAsync(request, cancellationToken).ConfigureAwait(false);

                // A restore may have lowered the index. The client must learn that, so a restore ends the wait.
                if (store.Current.Restores != restores)
                {
                    return ReadOnce(request, options, read);
                }

                result = changed.IsCompleted ? query.After(watches, request, read.Query) : query.Current(request, read.Query);
            }
        }
        finally
        {
            metrics.EndBlocking();
            if (group is not null)
            {
                _shared.Leave(group);
            }
        }
    }

    /// <summary>One change can wake thousands of queries, and each keeps its result.</summary>
    private static ValueTask WaitForRoomAsync(ApiRequest request, CancellationToken cancellationToken) =>
        request.Memory?.WaitForRoomAsync(cancellationToken) ?? ValueTask.CompletedTask;

    private BlockingQuery<T> NewQuery<T>() => new(store, freshness, time);

    private ApiResponse Respond<T>(Evaluation<T> result, in ReadOptions options, in StateRead<T> read, bool isShared)
    {
        ReadFreshness now = freshness();
        if (result.Watches.Signalled.IsCompleted)
        {
            // The server has newer data than this result, so the server's age is not the result's.
            now = now with { LastContact = result.Age + time.GetElapsedTime(result.StartedAt) };
        }

        ReadMeta meta = Meta(result.State, result.Index, options, read.TellsConsistency, now);
        read.OnResponse?.Invoke(result.Found);
        ApiResponse response = isShared ? result.RenderOnce(read.Render) : read.Render(result.Found);
        return response.WithMeta(meta with { IsFilteredByAcls = result.IsFilteredByAcls });
    }

    /// <summary>
    /// Runs a query on the data that the caller may see. If the caller's grants are stored in the state, as for a peered cluster, a change
    /// to them also raises the index.
    /// </summary>
    internal static (ulong Index, T Found, StateView View) RunQuery<T>(
        StateSnapshot state, ApiRequest request, StateQuery<T> query, WatchSet? watches)
    {
        ulong granted = 0;
        if (request.Grants is { } grants)
        {
            (granted, request.Authorizer) = grants(state, watches);
        }

        var view = new StateView(state, request.Authorizer);
        (ulong index, T found) = query(view, watches);
        return (Math.Max(index, granted), found, view);
    }

    /// <summary>Takes the age before the state, because the server may catch up in between.</summary>
    internal (StateSnapshot State, ReadFreshness Freshness) TakeState()
    {
        ReadFreshness now = freshness();
        return (store.Current, now);
    }

    internal static ReadMeta Meta(StateSnapshot state, ulong index, in ReadOptions options, bool tellConsistency, ReadFreshness now)
    {
        string? consistency = !tellConsistency ? null : options.Consistency switch
        {
            Consistency.Consistent => "consistent",
            Consistency.Stale => "stale",
            _ => "leader",
        };

        // A blocking query was fresh when it began, but the server may have lost its leader since.
        bool hasAged = options.MinIndex > 0 && now.HasBeenCurrent && now.LastContact > BlockingAgeMax;
        return options.Consistency == Consistency.Stale || hasAged
            ? new ReadMeta(index, now.KnownLeader, now.LastContact, consistency) { Restores = state.Restores }
            : new ReadMeta(index, KnownLeader: true, TimeSpan.Zero, consistency) { Restores = state.Restores };
    }
}
