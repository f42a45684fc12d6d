using K8sConsul.Outcomes;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;
using K8sConsul.Timing;

namespace K8sConsul.Proxy.Overload;

/// <summary>Closes connections of a gateway's clients before the process runs out of memory.</summary>
/// <remarks>
/// The bounds on single things do not bound their sum: one HTTP/2 connection with 1,024 stalled streams can hold more than 200 MiB.
/// Reserving that much would admit almost nobody, and counting each buffer would tax each request. So the guard measures the process.
/// HTTP connections stop reading from the moment that memory is short until room was made, because they can fill it faster than that.
/// </remarks>
internal sealed class MemoryGuard(IProcessMemory memory, IDiagnostics diagnostics) : IReadBrake
{
    /// <summary>TLS allocates outside the heap, so new connections can take much memory between two garbage collections.</summary>
    private const int ConnectionsPerCheck = 32;

    private const int Mebibyte = 1024 * 1024;
    private const double LogLinesPerSecond = 0.1;
    private const int LogBurst = 5;

    private readonly Lock _lock = new();

    /// <summary>The oldest is first.</summary>
    private readonly LinkedList<Watched> _connections = [];
    private readonly RateLimiter _logLimiter = new(diagnostics.Time);
    private long _added;

    /// <summary>The readers to wake when <see cref="_isHolding"/> is cleared. The lock guards the changes of both.</summary>
    private readonly HashSet<IWakeable> _held = [];
    private volatile bool _isHolding;

    /// <summary>Readers look at the memory again when <see cref="IProcessMemory.TotalAllocatedBytes"/> has reached this.</summary>
    private long _nextLookAt;

    /// <summary>What the last check found in use, unless it has closed connections to free some.</summary>
    private long _remainingBytes;

    /// <summary>False in a process that runs no gateway.</summary>
    public bool IsInUse => Volatile.Read(ref _added) > 0;

    /// <summary>Connections are closed down to this. The other half is for bursts, garbage and fragmentation.</summary>
    private long TargetBytes => memory.LimitBytes / 2;

    /// <summary>The least growth between two full collections, and what clients may hold even if the configuration is large.</summary>
    private long StepBytes => memory.LimitBytes / 16;

    /// <param name="isEstablished">Whether the client has authenticated by now. Such connections are closed last.</param>
    /// <returns>Must be disposed at the connection's end.</returns>
    public IDisposable Watch(AcceptedConnection connection, Func<bool>? isEstablished = null)
    {
        var watched = new Watched(this, connection, isEstablished);
        connection.Link.Brake = this;
        bool checks;
        lock (_lock)
        {
            watched.Entry = _connections.AddLast(watched);
            checks = _added++ % ConnectionsPerCheck == 0;
        }

        if (checks)
        {
            memory.RequestChecks(Check);
        }

        return watched;
    }

    public bool Holds(IWakeable reader) => MayHold() && TryHold(reader);

    private bool MayHold() => _isHolding || memory.TotalAllocatedBytes >= Volatile.Read(ref _nextLookAt);

    private bool TryHold(IWakeable reader)
    {
        bool begins;
        lock (_lock)
        {
            // A check can have ended while this reader waited for the lock. What it has closed may not be freed yet.
            begins = !_isHolding;
            if (!MayHold() || !HoldIfShort())
            {
                return false;
            }

            _held.Add(reader);
        }

        if (begins)
        {
            memory.RequestChecks(Check);
        }

        return true;
    }

    /// <summary>Begins to hold all readers if memory is short. A check must follow, which releases them.</summary>
    private bool HoldIfShort()
    {
        lock (_lock)
        {
            if (!_isHolding)
            {
                _nextLookAt = memory.TotalAllocatedBytes + (StepBytes / 2);
                bool isAboveTarget = memory.Exceeds(TargetBytes + StepBytes);
                _remainingBytes = isAboveTarget ? _remainingBytes : 0;
                _isHolding = isAboveTarget && memory.Exceeds(_remainingBytes + StepBytes);
            }

            return _isHolding;
        }
    }

    private void Release()
    {
        IWakeable[] readers;
        lock (_lock)
        {
            _nextLookAt = memory.TotalAllocatedBytes + (StepBytes / 2);
            _isHolding = false;
            readers = [.. _held];
            _held.Clear();
        }

        Array.ForEach(readers, static reader => reader.Wake());
    }

    private void Check()
    {
        if (!HoldIfShort())
        {
            return;
        }

        try
        {
            long used = memory.Collect();
            _remainingBytes = used > TargetBytes && Shed(used) ? 0 : used;
        }
        catch (Exception failure)
        {
            diagnostics.ReportBug(failure);
        }
        finally
        {
            Release();
        }
    }

    /// <returns>False if no connection is closing, so the memory stays in use.</returns>
    private bool Shed(long used)
    {
        Watched[] all;
        lock (_lock)
        {
            all = [.. _connections];
        }

        // A connection that was closed frees its memory a moment later, and no other one must be closed for that.
        ILookup<bool, Watched> byClosing = all.ToLookup(static watched => watched.Connection.Aborted.IsCancellationRequested);
        long excess = used - TargetBytes - byClosing[true].Sum(static watched => watched.Load.Bytes);
        List<AcceptedConnection> chosen = Choose(byClosing[false].Where(static watched => !watched.IsEstablished), excess);
        if (chosen.Count == 0)
        {
            chosen = Choose(byClosing[false].Where(static watched => watched.IsEstablished), excess);
        }

        if (chosen.Count > 0 && _logLimiter.TryTake(LogLinesPerSecond, LogBurst))
        {
            diagnostics.Logger.ConnectionsShed(chosen.Count, chosen[0].Remote, used / Mebibyte, memory.LimitBytes / Mebibyte);
        }

        if (chosen.Count > 0)
        {
            diagnostics.Jobs.Job(JobKinds.Inbound, "memory").Failed("connections were closed for lack of memory");
        }

        diagnostics.Metrics.ShedConnections.Inc(chosen.Count);
        chosen.ForEach(static connection => connection.Abort());
        return chosen.Count > 0 || byClosing.Contains(true);
    }

    private List<AcceptedConnection> Choose(IEnumerable<Watched> candidates, long bytes) => LoadShedding.Choose(
        candidates.Select(static watched => (watched.Connection, ClientSource.Of(watched.Connection.Remote), watched.Load)),
        bytes,
        keptBytes: StepBytes);

    private void Remove(Watched watched)
    {
        lock (_lock)
        {
            _connections.Remove(watched.Entry!);
        }
    }

    private sealed class Watched(MemoryGuard owner, AcceptedConnection connection, Func<bool>? isEstablished) : IDisposable
    {
        public AcceptedConnection Connection => connection;

        public LinkedListNode<Watched>? Entry { get; set; }

        public bool IsEstablished => isEstablished?.Invoke() == true;

        public ConnectionLoad Load =>
            connection.EstimateLoad?.Invoke() ?? new ConnectionLoad(Requests: connection.IsUnused ? 0 : 1, BufferedBytes: 0);

        public void Dispose() => owner.Remove(this);
    }
}
