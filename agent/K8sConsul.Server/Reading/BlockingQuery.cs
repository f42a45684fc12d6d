using System.Runtime;
using K8sConsul.Api;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.Reading;

/// <summary>The latest evaluation of a blocking query, for all requests that wait for it. Thread-safe.</summary>
/// <remarks>
/// An evaluation refers to a whole version of the state, including data that has been deleted since. So it is kept only while
/// that version is current or in use. If it has been collected when it is needed again, the query runs again.
/// </remarks>
internal sealed class BlockingQuery<T>(StateStore store, Func<ReadFreshness> freshness, TimeProvider time) : IDisposable
{
    // Held while the query runs, so that the other requests get its result instead of computing their own.
    private readonly Lock _gate = new();
    private volatile WeakReference<Evaluation<T>>? _last;
    private WatchSet? _watches;

    /// <summary>Keeps the last evaluation alive for as long as its state is, without keeping the state alive.</summary>
    private DependentHandle _retention;

    private Evaluation<T>? Last => _last is { } weak && weak.TryGetTarget(out Evaluation<T>? last) ? last : null;

    /// <summary>Returns a result that is at least as new as the state at the time of the call.</summary>
    public Evaluation<T> Current(ApiRequest request, StateQuery<T> query)
    {
        StateSnapshot wanted = store.Current;
        lock (_gate)
        {
            return Last is { State: var state } last && state.AppliedIndex >= wanted.AppliedIndex && !store.IsAbandoned(state)
                ? last
                : Evaluate(request, query);
        }
    }

    /// <summary>Returns a result that has the change which fired <paramref name="outdated"/>.</summary>
    public Evaluation<T> After(WatchSet outdated, ApiRequest request, StateQuery<T> query)
    {
        // All requests wake together, and only the first has anything to do.
        if (Last is { } last && !ReferenceEquals(last.Watches, outdated))
        {
            return last;
        }

        lock (_gate)
        {
            return Last is { } newer && !ReferenceEquals(newer.Watches, outdated) ? newer : Evaluate(request, query);
        }
    }

    public void Dispose()
    {
        _watches?.Dispose();
        _retention.Dispose();
    }

    private Evaluation<T> Evaluate(ApiRequest request, StateQuery<T> query)
    {
        // Watches that have not fired still cover the result, and earlier requests are waiting on them.
        WatchSet? kept = _watches is { Signalled.IsCompleted: false } pending ? pending : null;
        WatchSet? added = kept is null ? new WatchSet() : null;
        try
        {
            (long startedAt, TimeSpan age) = (time.GetTimestamp(), freshness().LastContact);
            StateSnapshot state = store.Current;
            if (added is not null)
            {
                state.WatchRestore(added);
            }

            long allocated = GC.GetAllocatedBytesForCurrentThread();
            (ulong index, T found, StateView view) = StateReader.RunQuery(state, request, query, added);
            request.Memory?.NoteResult(GC.GetAllocatedBytesForCurrentThread() - allocated);
            if (added is not null)
            {
                _watches?.Dispose();
                _watches = added;
            }

            var result = new Evaluation<T>(view, index, found, kept ?? added!) { StartedAt = startedAt, Age = age };
            _retention.Dispose();
            _retention = new DependentHandle(state, result);
            _last = new WeakReference<Evaluation<T>>(result);
            return result;
        }
        catch
        {
            added?.Dispose();
            throw;
        }
    }
}

/// <summary>The result of a query on one version of the state. Thread-safe.</summary>
internal sealed class Evaluation<T>(StateView view, ulong index, T found, WatchSet watches)
{
    private readonly WeakResponse _response = new();

    public StateSnapshot State => view.Whole;

    public ulong Index => index;

    public T Found => found;

    public WatchSet Watches => watches;

    /// <summary>Complete once the result has been rendered.</summary>
    public bool IsFilteredByAcls => view.IsFilteredByAcls;

    /// <summary>The timestamp just before the state was taken.</summary>
    public required long StartedAt { get; init; }

    /// <summary>The age of the server's data at <see cref="StartedAt"/>.</summary>
    public required TimeSpan Age { get; init; }

    /// <summary>Returns a response of the caller's own, whose body is encoded once for all callers.</summary>
    public ApiResponse RenderOnce(Rendering<T> render) => _response.NewResponse(() => render(found));
}
