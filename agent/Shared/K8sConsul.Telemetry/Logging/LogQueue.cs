namespace K8sConsul.Logging;

/// <summary>
/// Carries lines to an output that can block, such as a pipe or a disk. Adding a line never waits: a full queue drops its oldest lines,
/// so that the last ones before an exit remain.
/// </summary>
/// <remarks>It writes on a thread of its own, because a blocked thread of the pool would delay other work.</remarks>
/// <typeparam name="T">A line.</typeparam>
public sealed class LogQueue<T>
{
    /// <summary>About 8,000 ordinary lines. The newest line may exceed it.</summary>
    public const int CharactersMax = 1024 * 1024;

    private const int StackBytes = 256 * 1024;

    private readonly int _batchCharactersMax;
    private readonly Action<IReadOnlyList<T>> _write;
    private readonly Action? _close;

    // Guards the fields below, and is never held during a write. Pulsed when lines arrive, a write ends, or the queue closes.
    private readonly object _gate = new();
    private readonly Queue<(T Line, int Length)> _lines = new();
    private long _characters;
    private long _lost;
    private bool _isWriting;
    private bool _isClosed;

    /// <param name="batchCharactersMax">Bounds a batch of several lines. With 0, each line is written alone.</param>
    /// <param name="write">Writes a batch. If it throws, the lines count as lost.</param>
    /// <param name="close">Runs after the last write of a closed queue.</param>
    public LogQueue(int batchCharactersMax, Action<IReadOnlyList<T>> write, Action? close = null)
    {
        _batchCharactersMax = batchCharactersMax;
        _write = write;
        _close = close;
        new Thread(Run, StackBytes) { IsBackground = true, Name = "log writer" }.Start();
    }

    /// <summary>The sum of the lengths of the lines that may wait.</summary>
    public int Capacity { get; init; } = CharactersMax;

    /// <summary>All lines that were dropped, or whose write failed.</summary>
    public long LostLines => Interlocked.Read(ref _lost);

    /// <returns>How many lines were dropped.</returns>
    public int Add(T line, int length)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                Interlocked.Increment(ref _lost);
                return 1;
            }

            int dropped = 0;
            for (; _characters >= Capacity; dropped++)
            {
                _characters -= _lines.Dequeue().Length;
            }

            Interlocked.Add(ref _lost, dropped);
            _lines.Enqueue((line, length));
            _characters += length;
            Monitor.PulseAll(_gate);
            return dropped;
        }
    }

    /// <summary>Waits until the queue is empty. The timeout is in real time, because it bounds the exit of the process.</summary>
    /// <returns>False if lines remain.</returns>
    public bool Flush(TimeSpan timeout)
    {
        long started = TimeProvider.System.GetTimestamp();
        lock (_gate)
        {
            while (_isWriting || _lines.Count > 0)
            {
                TimeSpan left = timeout - TimeProvider.System.GetElapsedTime(started);
                if (left <= TimeSpan.Zero)
                {
                    return false;
                }

                Monitor.Wait(_gate, left);
            }

            return true;
        }
    }

    /// <summary>Returns at once. The thread ends when it has written the remaining lines.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            Monitor.PulseAll(_gate);
        }
    }

    private void Run()
    {
        var batch = new List<T>();
        while (WaitForLines())
        {
            try
            {
                Take(batch);
                _write(batch);
            }
            catch (Exception)
            {
                // A failure of the log cannot be logged, and must not end the program. The next batch tries again.
                Interlocked.Add(ref _lost, batch.Count);
            }

            batch.Clear();
        }

        _close?.Invoke();
    }

    /// <returns>False when the queue is closed and empty.</returns>
    private bool WaitForLines()
    {
        lock (_gate)
        {
            _isWriting = false;
            Monitor.PulseAll(_gate);
            while (_lines.Count == 0 && !_isClosed)
            {
                Monitor.Wait(_gate);
            }

            _isWriting = _lines.Count > 0;
            return _isWriting;
        }
    }

    private void Take(List<T> batch)
    {
        lock (_gate)
        {
            long taken = 0;
            while (_lines.TryPeek(out (T Line, int Length) next) && (batch.Count == 0 || taken + next.Length <= _batchCharactersMax))
            {
                batch.Add(_lines.Dequeue().Line);
                taken += next.Length;
                _characters -= next.Length;
            }
        }
    }
}
