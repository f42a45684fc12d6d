using System.Threading.Channels;
using K8sConsul.Timing;

namespace K8sConsul.Controllers.Queueing;

/// <summary>Keys that need attention. One key is worked on by one worker at a time, however often it is added.</summary>
/// <remarks>
/// A key that is added while it is worked on is given out once more afterwards: the worker may have read what it looks at before the change.
/// </remarks>
/// <param name="jitter">For the backoff after failures. Null: none.</param>
public sealed class WorkQueue<TKey>(TimeProvider time, Random? jitter = null) : IDisposable
    where TKey : notnull
{
    private readonly Channel<TKey> _ready = Channel.CreateUnbounded<TKey>();
    private readonly Dictionary<TKey, Entry> _entries = [];
    private readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(60));
    private readonly Lock _lock = new();

    /// <summary>Keys that wait for a worker now.</summary>
    public int Depth => _ready.Reader.Count;

    public void Add(TKey key)
    {
        lock (_lock)
        {
            Entry entry = EntryOf(key);
            entry.Timer?.Dispose();
            entry.Timer = null;
            Enqueue(key, entry);
        }
    }

    /// <summary>Adds the key later, unless it is added before. An earlier time wins over a later one.</summary>
    public void AddAfter(TKey key, TimeSpan delay)
    {
        lock (_lock)
        {
            Entry entry = EntryOf(key);
            long due = time.GetTimestamp() + (long)(delay.TotalSeconds * time.TimestampFrequency);
            if (entry.Timer is not null && entry.Due <= due)
            {
                return;
            }

            entry.Timer?.Dispose();
            entry.Due = due;
            entry.Timer = time.CreateTimer(_ => Add(key), null, delay, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>The next key. It is the caller's until <see cref="Succeeded"/> or <see cref="Failed"/>.</summary>
    public async ValueTask<TKey> TakeAsync(CancellationToken cancellation)
    {
        TKey key = await _ready.Reader.ReadAsync(cancellation).ConfigureAwait(false);
        lock (_lock)
        {
            EntryOf(key).Place = Place.Taken;
        }

        return key;
    }

    /// <summary>The work on a key went well.</summary>
    /// <param name="again">When to look at it once more. Null: when it is added.</param>
    public void Succeeded(TKey key, TimeSpan? again)
    {
        Release(key, failed: false);
        if (again is { } delay)
        {
            AddAfter(key, delay);
        }
    }

    /// <summary>The work failed: it is tried again, after a longer pause each time.</summary>
    /// <returns>The pause.</returns>
    public TimeSpan Failed(TKey key, TimeSpan retryAfter = default)
    {
        TimeSpan pause = retryAfter + _backoff.PauseWithJitter(Release(key, failed: true) - 1, jitter);
        AddAfter(key, pause);
        return pause;
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _ready.Writer.TryComplete();
            foreach (Entry entry in _entries.Values)
            {
                entry.Timer?.Dispose();
            }
        }
    }

    private Entry EntryOf(TKey key)
    {
        if (!_entries.TryGetValue(key, out Entry? entry))
        {
            _entries[key] = entry = new Entry();
        }

        return entry;
    }

    private void Enqueue(TKey key, Entry entry)
    {
        if (entry.Place == Place.Idle)
        {
            entry.Place = Place.Waiting;
            _ready.Writer.TryWrite(key);
        }
        else if (entry.Place == Place.Taken)
        {
            entry.Dirty = true;
        }
    }

    private int Release(TKey key, bool failed)
    {
        lock (_lock)
        {
            Entry entry = EntryOf(key);
            entry.Failures = failed ? entry.Failures + 1 : 0;
            int failures = entry.Failures;
            entry.Place = Place.Idle;
            if (entry.Dirty)
            {
                entry.Dirty = false;
                Enqueue(key, entry);
            }
            else if (!failed && entry.Timer is null)
            {
                _entries.Remove(key);
            }

            return failures;
        }
    }

    private enum Place
    {
        Idle,
        Waiting,
        Taken,
    }

    private sealed class Entry
    {
        public Place Place { get; set; }

        /// <summary>Added while it was worked on.</summary>
        public bool Dirty { get; set; }

        public int Failures { get; set; }

        public long Due { get; set; }

        public ITimer? Timer { get; set; }
    }
}
