using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Reading;

/// <summary>Reads from the state, and returns the result with its index.</summary>
public delegate (ulong Index, T Found) StateQuery<T>(StateView state, WatchSet? watches);

/// <summary>Creates the response from the result of a query.</summary>
public delegate ApiResponse Rendering<T>(T found);

/// <summary>
/// Runs reads on the state, including blocking queries. A blocking query runs on an immutable snapshot and compares the index. If the index
/// is not newer, it waits for a change to the data that it read, and runs again.
/// </summary>
public sealed class StateReader(
    StateStore store, ReadLimits limits, TimeProvider time, Func<TimeSpan, TimeSpan> jitter, Func<ReadFreshness> freshness, RpcMetrics metrics)
{
    /// <summary>Consul adds a jitter of up to one sixteenth to the wait time of a blocking query.</summary>
    private const int JitterFraction = 16;

    /// <summary>Up to this age, which spans several heartbeats, a blocking query that is not stale reports an age of zero.</summary>
    private static readonly TimeSpan BlockingAgeMax = TimeSpan.FromSeconds(1);

    public StateSnapshot Current => store.Current;

    /// <inheritdoc cref="ReadAsync{T}(ApiRequest, StateQuery{T}, Predicate{T}, Rendering{T}, bool, CancellationToken)"/>
    public ValueTask<ApiResponse> ReadAsync<T>(
        ApiRequest request, StateQuery<T> query, Rendering<T> render, bool tellConsistency, CancellationToken cancellationToken) =>
        ReadAsync(request, query, static _ => false, render, tellConsistency, cancellationToken);

    /// <param name="isAbsent">
    /// Whether the query found nothing. A missing record has the index of its whole table, which unrelated writes raise. So a caller that
    /// is already waiting for a missing record gets a response only when the record exists or the wait times out.
    /// </param>
    /// <param name="tellConsistency">Whether this endpoint sends <c>X-Consul-Effective-Consistency</c>.</param>
    public async ValueTask<ApiResponse> ReadAsync<T>(
        ApiRequest request, StateQuery<T> query, Predicate<T> isAbsent, Rendering<T> render, bool tellConsistency, CancellationToken cancellationToken)
    {
        ReadOptions options = ReadOptions.Parse(request);
        metrics.Query.Increment();
        if (options.MinIndex == 0)
        {
            return ReadOnce(request, options, query, render, tellConsistency);
        }

        metrics.BeginBlocking();
        try
        {
            return await BlockAsync(request, options, query, isAbsent, render, tellConsistency, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            metrics.EndBlocking();
        }
    }

    private ApiResponse ReadOnce<T>(ApiRequest request, in ReadOptions options, StateQuery<T> query, Rendering<T> render, bool tellConsistency)
    {
        StateSnapshot state = store.Current;
        ReadMeta meta = Meta(state, index: 0, options, tellConsistency);
        (ulong index, T found, StateView view) = RunQuery(state, request, query, watches: null);
        return render(found).WithMeta(meta with { Index = index, IsFilteredByAcls = view.IsFilteredByAcls });
    }

    private async ValueTask<ApiResponse> BlockAsync<T>(
        ApiRequest request, ReadOptions options, StateQuery<T> query, Predicate<T> isAbsent, Rendering<T> render, bool tellConsistency, CancellationToken cancellationToken)
    {
        TimeSpan wait = limits.WaitOf(options);
        TimeSpan deadlineIn = wait + jitter(wait / JitterFraction);
        long started = time.GetTimestamp();
        bool knownAbsent = false;
        while (true)
        {
            using var watches = new WatchSet();
            StateSnapshot state = store.Current;
            ReadMeta meta = Meta(state, index: 0, options, tellConsistency);
            state.WatchRestore(watches);
            (ulong index, T found, StateView view) = RunQuery(state, request, query, watches);
            TimeSpan left = deadlineIn - time.GetElapsedTime(started);

            bool absent = isAbsent(found);
            if ((Math.Max(index, 1) > options.MinIndex && !(absent && knownAbsent)) || left <= TimeSpan.Zero)
            {
                return render(found).WithMeta(meta with { Index = index, IsFilteredByAcls = view.IsFilteredByAcls });
            }

            knownAbsent = absent;
            await WaitAsync(watches.Signalled, left, cancellationToken).ConfigureAwait(false);

            // A restore may have lowered the index. The client must learn that, so a restore ends the wait.
            if (store.IsAbandoned(state))
            {
                return ReadOnce(request, options, query, render, tellConsistency);
            }
        }
    }

    /// <summary>
    /// Runs a query on the data that the caller may see. If the caller's grants are stored in the state, as for a peered cluster, a change
    /// to them also raises the index.
    /// </summary>
    private static (ulong Index, T Found, StateView View) RunQuery<T>(StateSnapshot state, ApiRequest request, StateQuery<T> query, WatchSet? watches)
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

    private async ValueTask WaitAsync(Task signalled, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            await signalled.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The caller runs the query one last time and responds with the result.
        }
    }

    /// <summary>Call this when taking the state, not after the query: the server may catch up while the query runs.</summary>
    internal ReadMeta Meta(StateSnapshot state, ulong index, in ReadOptions options, bool tellConsistency)
    {
        ReadFreshness now = freshness();
        string? consistency = !tellConsistency ? null : options.Consistency switch
        {
            Consistency.Consistent => "consistent",
            Consistency.Stale => "stale",
            _ => "leader",
        };

        // A blocking query was fresh when it began, but the server may have lost its leader since.
        bool hasAged = options.MinIndex > 0 && now.IsReady && now.LastContact > BlockingAgeMax;
        return options.Consistency == Consistency.Stale || hasAged
            ? new ReadMeta(index, now.KnownLeader, now.LastContact, consistency) { Restores = state.Restores }
            : new ReadMeta(index, KnownLeader: true, TimeSpan.Zero, consistency) { Restores = state.Restores };
    }
}
