namespace K8sConsul.State.Watching;

/// <summary>
/// Watches on keys that need not exist. A tree has no node for a missing key, and the nearest branch is replaced by every write below it,
/// so a reader that waited there would wake for unrelated writes. All versions of one state share this object. Thread-safe.
/// </summary>
/// <remarks>Keys are known by a hash. A collision only wakes a reader for nothing.</remarks>
internal sealed class KeyWatches
{
    private const int SweepCountMin = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Watch> _watches = [];
    private int _sweepCount = SweepCountMin;
    private long _firedVersion;

    /// <summary>The number of keys that have a watch, including those whose readers have left since the last sweep.</summary>
    public int Count => _watches.Count;

    public static int HashOf(int slot, ReadOnlySpan<byte> key)
    {
        var hash = new HashCode();
        hash.Add(slot);
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    /// <param name="version">The <see cref="Tables.KeyVersion"/> of the tables that the reader used.</param>
    public void Add(WatchSet watches, int key, long version)
    {
        if (!watches.AddKey(key))
        {
            return;
        }

        lock (_gate)
        {
            if (version < _firedVersion)
            {
                // The reader is too late for some keys, and this one may have been among them.
                watches.Signal();
                return;
            }

            if (!_watches.TryGetValue(key, out Watch? watch))
            {
                SweepIfDue();
                watch = new Watch();
                _watches.Add(key, watch);
            }

            watches.Add(watch);
        }
    }

    /// <param name="version">The <see cref="Tables.KeyVersion"/> of the tables in which these keys have changed.</param>
    public void Fire(HashSet<int> keys, long version)
    {
        lock (_gate)
        {
            _firedVersion = version;
            foreach (int key in keys)
            {
                if (_watches.Remove(key, out Watch? watch))
                {
                    watch.FireAll();
                }
            }
        }
    }

    /// <summary>Drops the watches that nobody waits for, each time their number has doubled.</summary>
    private void SweepIfDue()
    {
        if (_watches.Count < _sweepCount)
        {
            return;
        }

        foreach ((int key, Watch watch) in _watches)
        {
            if (!watch.HasWaiters)
            {
                _watches.Remove(key);
            }
        }

        _sweepCount = Math.Max(SweepCountMin, 2 * _watches.Count);
    }
}
