using System.Runtime.InteropServices;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Contracts.Watches;

/// <summary>Sends one request of a <see cref="KeyCopy"/>, which the agent may hold for <paramref name="wait"/>.</summary>
internal delegate ValueTask<ConsulReply<KvChanges?>> KeySender(
    ConsulRequest<KvChanges?> request, TimeSpan wait, CancellationToken cancellationToken);

/// <summary>
/// Keeps a copy of the keys below a prefix. To its one caller, it is a blocking query with <c>?recurse</c>. It transfers only the changes
/// where Consul has <c>/v1/kv-changes/</c>, and falls back to <c>?recurse</c> elsewhere.
/// </summary>
internal sealed class KeyCopy(string prefix, KeySender send, TimeProvider time)
{
    /// <summary>How long agents hold a blocking query that has no wait time.</summary>
    public static readonly TimeSpan DefaultWait = TimeSpan.FromMinutes(5);

    /// <summary>
    /// A cursor survives one failure, such as an election. During a longer outage the servers' disks may be restored from a backup. The
    /// cluster then has the same ID and reuses its indexes, so it could accept a cursor from a history that it does not have.
    /// </summary>
    private const int FailuresMax = 1;

    /// <summary>What the pages of an unfinished read have brought. Null is a deletion.</summary>
    private readonly SortedDictionary<string, KvPair?> _pending = new(Comparer<string>.Create(Utf8Text.Compare));
    private long _pendingBytes;
    private bool _replacesAll;
    private bool _isReset;

    /// <summary>It describes <see cref="_last"/> together with <see cref="_pending"/>.</summary>
    private string? _cursor;

    private KeyUpdate _last = new([], 0);

    /// <summary>The index that was returned with <see cref="_last"/>; 0 before the first result.</summary>
    private ulong _index;

    /// <summary>When the route for changes was last refused. It is null unless <see cref="_last"/> came from <c>?recurse</c>.</summary>
    private long? _refusedAt;

    private int _failures;

    /// <summary>The most keys of a page. The default is the most that servers allow.</summary>
    public int PageSize { get; init; } = 10_000;

    /// <summary>How long the fallback lasts. During a rolling upgrade, each return from it can cost a transfer of all keys.</summary>
    public TimeSpan FallbackTime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Returns the present keys, which may equal the former ones, and never a part of a transaction or of the pages.</summary>
    /// <param name="options">The read waits for a change only if their index is that of the last result.</param>
    /// <param name="cancellationToken">The copy stays usable.</param>
    /// <exception cref="ConsulException">A request has failed. The next read continues.</exception>
    public async Task<ConsulReply<KeyUpdate>> ReadAsync(QueryOptions options, CancellationToken cancellationToken)
    {
        // A caller with another index has discarded the last result, for example because it was too stale, and needs one at once.
        bool isCurrent = options.WaitIndex != 0 && options.WaitIndex == _index;
        TimeSpan wait = isCurrent ? options.WaitTime ?? DefaultWait : TimeSpan.Zero;
        try
        {
            QueryMeta meta = await UpdateAsync(options with { WaitIndex = 0 }, wait, cancellationToken).ConfigureAwait(false);
            _failures = 0;
            _index = Math.Max(meta.LastIndex, 1);
            return new ConsulReply<KeyUpdate>(_last, meta with { LastIndex = _index });
        }
        catch (ConsulException)
        {
            _failures++;
            if (_failures > FailuresMax)
            {
                Restart(cursor: null);
            }

            throw;
        }
    }

    private async Task<QueryMeta> UpdateAsync(QueryOptions options, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (_refusedAt is not { } refusedAt || time.GetElapsedTime(refusedAt) >= FallbackTime)
        {
            if (await TryReadChangesAsync(options, wait, cancellationToken).ConfigureAwait(false) is { } changed)
            {
                _refusedAt = null;
                return changed;
            }

            refusedAt = time.GetTimestamp();
        }

        // The two routes have different indexes, so ?recurse can wait only on one of its own.
        bool waits = wait > TimeSpan.Zero && _refusedAt is not null;
        ConsulRequest<KvChanges?> request = KvChangesApi.Recurse(prefix, options with { WaitIndex = waits ? _index : 0 });
        (KvChanges? list, QueryMeta meta) = await send(request, waits ? wait : TimeSpan.Zero, cancellationToken).ConfigureAwait(false);

        // Only now is it known that the route was refused, and not the token.
        _refusedAt = refusedAt;
        _last = new KeyUpdate(list?.Entries ?? [], meta.LastIndex);
        Restart(cursor: null);
        return meta;
    }

    /// <returns>Null if the route is refused.</returns>
    private async Task<QueryMeta?> TryReadChangesAsync(QueryOptions options, TimeSpan wait, CancellationToken cancellationToken)
    {
        while (true)
        {
            QueryOptions query = options with { WaitTime = wait > TimeSpan.Zero ? wait : null };
            ConsulRequest<KvChanges?> request = KvChangesApi.Since(prefix, _cursor, PageSize, query);
            (KvChanges? page, QueryMeta meta) = await send(request, wait, cancellationToken).ConfigureAwait(false);
            if (page is null)
            {
                return null;
            }

            Collect(page);
            if (!page.More)
            {
                _last = Publish(meta.LastIndex);
                Restart(page.Cursor);
                return meta;
            }

            wait = TimeSpan.Zero;
        }
    }

    private void Collect(KvChanges page)
    {
        _pendingBytes += page.SizeBytes;
        if (_pendingBytes > ConsulAnswer.BodyBytesMax)
        {
            Restart(cursor: null);
            throw new ConsulException($"the pages of keys have more than {ConsulAnswer.BodyBytesMax} bytes together");
        }

        if (page.Full)
        {
            _pending.Clear();
            _replacesAll = true;
            _isReset |= _cursor is not null;
        }

        foreach (KvPair entry in page.Entries)
        {
            _pending[entry.Key] = entry;
        }

        foreach (string key in page.Deleted)
        {
            _pending[key] = null;
        }

        _cursor = page.Cursor;
    }

    private KeyUpdate Publish(ulong index)
    {
        if (_pending.Count == 0 && !_replacesAll)
        {
            return new KeyUpdate(_last.Keys, _last.ChangeIndex);
        }

        List<KvPair> keys = Merge(_replacesAll ? [] : _last.Keys);
        string[] deleted = [.. _pending.Where(static change => change.Value is null).Select(static change => change.Key)];

        // Consul does not report the index of a deletion, so that of the whole state stands in for it.
        bool mayHaveDeletions = deleted.Length > 0 || keys.Count == 0 || (_replacesAll && _index != 0);
        ulong changeIndex = mayHaveDeletions ? index : keys.Max(static key => key.ModifyIndex);
        return new KeyUpdate(keys, changeIndex) { Deleted = deleted, IsReset = _isReset };
    }

    private List<KvPair> Merge(List<KvPair> former)
    {
        var keys = new List<KvPair>(former.Count + _pending.Count);
        int next = 0;
        foreach ((string key, KvPair? entry) in _pending)
        {
            while (next < former.Count && Utf8Text.Compare(former[next].Key, key) < 0)
            {
                keys.Add(former[next]);
                next++;
            }

            if (next < former.Count && former[next].Key == key)
            {
                next++;
            }

            if (entry is not null)
            {
                keys.Add(entry);
            }
        }

        keys.AddRange(CollectionsMarshal.AsSpan(former)[next..]);
        return keys;
    }

    /// <summary>Forgets the pages. The next read begins at the cursor, or asks for all keys.</summary>
    private void Restart(string? cursor)
    {
        _cursor = cursor;
        _pending.Clear();
        _pendingBytes = 0;
        _replacesAll = false;
        _isReset = false;
    }
}
