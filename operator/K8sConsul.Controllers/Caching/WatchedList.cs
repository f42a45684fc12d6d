using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Loops;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Controllers.Caching;

/// <summary>A list that is too long to repeat. It is read once, and a watch keeps it current. One task at a time may use it.</summary>
/// <remarks>
/// Unlike an informer's copy, a result shows every deletion that this program has requested before, and everything that happened before
/// the revision of the read was first named. Whenever the watch cannot ensure that, the objects are listed again.
/// </remarks>
/// <param name="reduce">Returns what to keep of an object. That must include its deletion time.</param>
/// <param name="changed">Is told of each change that the watch reports. It must return at once.</param>
public sealed class WatchedList<T>(
    KubeApi api,
    KubeResource<T> resource,
    string inNamespace,
    Func<T, T> reduce,
    Action changed,
    LoopOwner loops,
    TimeProvider time,
    ILogger logger) : IAsyncDisposable
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    /// <summary>If the watch has not reported a deletion by then, the request has failed or the watch is far behind.</summary>
    private static readonly TimeSpan _deletionWaitMax = TimeSpan.FromSeconds(5);

    private readonly string _pathPrefix = resource.Path(inNamespace) + "/";

    /// <summary>The UIDs of the objects that this program has deleted, until the copy shows that.</summary>
    private readonly ConcurrentDictionary<ObjectKey, string> _deleted = [];

    private readonly ChangeSignal _changes = new();
    private volatile Watch? _watch;

    /// <summary>What the watch has reported so far, which may be out of date. Any task may read it. Null: there is no watch.</summary>
    public IEnumerable<T>? Latest => _watch?.Informer.Objects.Values;

    /// <param name="revision">Changes whenever the caller needs a list that is not behind the API server.</param>
    /// <returns>Objects that callers share, and must not change.</returns>
    /// <exception cref="InvalidDataException">An object cannot be decoded.</exception>
    public async Task<IReadOnlyList<T>> ReadAsync(Selection selection, string revision, CancellationToken cancellationToken)
    {
        if (_watch is { } watch && watch.Selection == selection && watch.Revision == revision
            && await CatchUpAsync(watch, cancellationToken).ConfigureAwait(false))
        {
            return [.. watch.Informer.Objects.Values];
        }

        await ResetAsync().ConfigureAwait(false);
        ResourceList<T> list = KubeApi.RequireReadable(
            await api.ListWithUnreadableAsync(resource, inNamespace, selection, cancellationToken, reduce).ConfigureAwait(false));
        Start(selection, revision, list);
        return list.Items;
    }

    /// <summary>Ends the watch, so that the next read lists the objects.</summary>
    public async Task ResetAsync()
    {
        if (_watch is not { } watch)
        {
            return;
        }

        _watch = null;
        api.DeletionSent -= OnDeletionSent;
        _deleted.Clear();
        using CancellationTokenSource stop = watch.Stop;
        await stop.CancelAsync().ConfigureAwait(false);
        await watch.Running.ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => new(ResetAsync());

    private void Start(Selection selection, string revision, ResourceList<T> list)
    {
        var source = new KubeSource<T>(api, resource, inNamespace, selection, Random.Shared);
        var informer = new Informer<T>(source, time, logger) { Reduce = reduce };
        informer.Load(list);
        informer.Changed = _ => Report();
        informer.UnreadableChanged = _ => Report();
        var stop = new CancellationTokenSource();
        _watch = new Watch(selection, revision, informer, stop, loops.RunAsync(informer.Loop, stop.Token));
        api.DeletionSent += OnDeletionSent;
    }

    private void Report()
    {
        _changes.Set();
        changed();
    }

    /// <summary>Callers know objects only from the copy. So if it lacks one, that one is not selected, or is known to be gone.</summary>
    private void OnDeletionSent(string path)
    {
        if (!path.StartsWith(_pathPrefix, StringComparison.Ordinal))
        {
            return;
        }

        var key = new ObjectKey(inNamespace, Uri.UnescapeDataString(path[_pathPrefix.Length..]));
        if (_watch?.Informer.Objects.GetValueOrDefault(key) is { } known)
        {
            _deleted[key] = known.Metadata.Uid;
        }
    }

    /// <returns>Whether the copy can be used.</returns>
    private async Task<bool> CatchUpAsync(Watch watch, CancellationToken cancellationToken)
    {
        long start = time.GetTimestamp();
        while (watch is { Running.IsCompleted: false, Informer: { IsCurrent: true, Unreadable.IsEmpty: true } })
        {
            Task change = _changes.Next;
            ForgetShownDeletions(watch.Informer);
            if (_deleted.IsEmpty)
            {
                return true;
            }

            TimeSpan left = _deletionWaitMax - time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero || await FirstTask.WaitAsync([change], left, time, cancellationToken).ConfigureAwait(false) is null)
            {
                return false;
            }
        }

        return false;
    }

    private void ForgetShownDeletions(Informer<T> informer)
    {
        foreach (KeyValuePair<ObjectKey, string> deletion in _deleted)
        {
            V1ObjectMeta? shown = informer.Objects.GetValueOrDefault(deletion.Key)?.Metadata;
            if (shown is null || shown.Uid != deletion.Value || shown.DeletionTimestamp is not null)
            {
                _deleted.TryRemove(deletion);
            }
        }
    }

    private sealed record Watch(Selection Selection, string Revision, Informer<T> Informer, CancellationTokenSource Stop, Task Running);
}
