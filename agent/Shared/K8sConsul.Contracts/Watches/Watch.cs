using System.Runtime.CompilerServices;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Contracts.Watches;

/// <summary>An answer that differs from the one before.</summary>
/// <param name="Index">Its index.</param>
/// <param name="Answer">To be written by <see cref="WatchQuery.ToJson"/>.</param>
public readonly record struct WatchChange(ulong Index, GoJsonValue Answer)
{
    /// <summary>The warning for a change with <see cref="IsShortened"/>.</summary>
    public const string ShortenedWarning =
        "the result has become shorter without a known write; the token may have lost a permission, or a snapshot was restored";

    /// <summary>Data has left the answer, and no write explains that.</summary>
    public bool IsShortened { get; init; }

    internal static WatchChange? Of(ResultChange change, ulong index, GoJsonValue answer) =>
        change == ResultChange.None ? null : new WatchChange(index, answer) { IsShortened = change == ResultChange.Shortened };
}

/// <summary>Follows one query by blocking reads.</summary>
public sealed class Watch(WatchQuery query, PatientClient client, TimeProvider time)
{
    private PrefixWatch? _prefixWatch;

    /// <summary>Only the first answer will be used, so a copy of a prefix would save nothing.</summary>
    internal bool IsOnce { get; init; }

    /// <summary>Notes that the last answer was not handled. The next answer of the type <c>keychanges</c> then has all keys.</summary>
    public void NoteHandlerFailure()
    {
        _prefixWatch?.NeedsAllKeys = true;
    }

    /// <summary>The first answer, then each change, until it is cancelled. Failures do not end it.</summary>
    /// <param name="onFailure">Told of each, with the pause before the next try.</param>
    /// <param name="stop">Ends it with an <see cref="OperationCanceledException"/>.</param>
    public async IAsyncEnumerable<WatchChange> ChangesAsync(Action<ConsulException, TimeSpan> onFailure, [EnumeratorCancellation] CancellationToken stop)
    {
        var progress = new WatchProgress(decidesByIndex: query.Type == "event");
        Func<WatchProgress, CancellationToken, Task<WatchChange?>> read = ReadAsync;
        if (query.Prefix is { } prefix && !(IsOnce && query.Type == "keyprefix"))
        {
            _prefixWatch = new PrefixWatch(query, new KeyCopy(prefix, client.SendAsync, time), client);
            read = _prefixWatch.ReadAsync;
        }

        while (true)
        {
            WatchChange? change = null;
            try
            {
                change = await read(progress, stop).ConfigureAwait(false);
            }
            catch (ConsulException failure)
            {
                TimeSpan pause = progress.Fail();
                onFailure(failure, pause);
                await Task.Delay(pause, time, stop).ConfigureAwait(false);
            }

            if (change is { } found)
            {
                yield return found;
            }
        }
    }

    private async Task<WatchChange?> ReadAsync(WatchProgress progress, CancellationToken cancellationToken)
    {
        (GoJsonValue answer, QueryMeta meta) =
            await client.SendAsync(query.Request(progress.Index), KeyCopy.DefaultWait, cancellationToken).ConfigureAwait(false);
        GoJsonValue news = query.NewsIn(answer, progress.Index);
        return WatchChange.Of(progress.Compare(meta.LastIndex, query.ToJson(news, pretty: false)), meta.LastIndex, news);
    }
}
