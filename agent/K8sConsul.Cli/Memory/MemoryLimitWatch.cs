using K8sConsul.Api.Memory;
using K8sConsul.Posix;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Cli.Memory;

/// <summary>Applies a memory limit that is changed while the process runs, as when a pod is resized. A process has one watch.</summary>
/// <remarks>
/// The budgets follow the limit at once, so new data is refused if it does not fit. The garbage collector's hard limit follows only as
/// far as the live objects allow, because a hard limit just above them would end the process. It is lowered further when they shrink.
/// </remarks>
internal sealed partial class MemoryLimitWatch : IDisposable
{
    /// <summary>The runtime gives its heap three quarters of a limit, and at least this much.</summary>
    private const long HeapBytesMin = 20 * 1024 * 1024;

    /// <summary>The share of the hard limit that live objects may take. It is that of a full agent's data.</summary>
    private const int LivePercentMax = 72;

    private static readonly TimeSpan _period = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _collectionPause = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly IRuntimeLimits _runtime;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;

    /// <summary>The limit as it was last read. The runtime has applied the first one itself.</summary>
    private long? _limitBytes;
    private bool _hasReadLimit;
    private bool _isUnreadable;

    /// <summary>The size that the hard limit has not been lowered to yet; null if it has.</summary>
    private long? _pendingHeapBytes;
    private long _collectedAt;

    public MemoryLimitWatch(IRuntimeLimits runtime, ILogger logger, TimeProvider time)
    {
        _runtime = runtime;
        _logger = logger;
        _time = time;
        Check();
        _timer = time.CreateTimer(_ => Check(), state: null, _period, _period);
    }

    private long LeastHardLimitBytes => _runtime.SurvivedBytes * 100 / LivePercentMax;

    /// <returns>Null if the size of the heap does not depend on a cgroup.</returns>
    public static MemoryLimitWatch? StartForProcess(ILogger logger, TimeProvider time) =>
        HostSystem.UsesLinuxCalls && !RuntimeLimits.IsHeapConfigured ? new MemoryLimitWatch(new RuntimeLimits(), logger, time) : null;

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        lock (_lock)
        {
            if (ReadChange() is { } availableBytes)
            {
                Apply(availableBytes);
            }
            else if (_pendingHeapBytes is { } heapBytes)
            {
                ContinueLowering(heapBytes);
            }
        }
    }

    /// <returns>The memory that the process may use now; null if the limit is unchanged or unknown.</returns>
    private long? ReadChange()
    {
        try
        {
            long? limitBytes = _runtime.ReadLimit();
            long? availableBytes = _hasReadLimit && limitBytes != _limitBytes ? _runtime.AvailableBytes(limitBytes) : null;
            _limitBytes = limitBytes;
            _hasReadLimit = true;
            _isUnreadable = false;
            return availableBytes;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!_isUnreadable)
            {
                LogUnreadable(failure.Message);
            }

            _isUnreadable = true;
            return null;
        }
    }

    private void Apply(long limitBytes)
    {
        long wantedBytes = Math.Max(limitBytes / 4 * 3, HeapBytesMin);
        long heapBytes = Math.Min(wantedBytes, _runtime.HeapBytesMax);
        string limit = MemoryText.Mebibytes(limitBytes);
        LogChanged(limit, MemoryText.Mebibytes(heapBytes));
        if (heapBytes < wantedBytes)
        {
            LogNeedsRestart(limit, MemoryText.Mebibytes(MemoryShares.ContainerForHeap(heapBytes)));
        }

        // The budgets must never exceed the hard limit, so they are raised after it and lowered before it.
        _pendingHeapBytes = null;
        if (heapBytes > _runtime.HardLimitBytes && _runtime.TrySetHardLimit(heapBytes))
        {
            _runtime.SetBudget(heapBytes, limitBytes);
            return;
        }

        _runtime.SetBudget(Math.Min(heapBytes, _runtime.HardLimitBytes), limitBytes);
        if (TryLowerHardLimit(heapBytes))
        {
            return;
        }

        Collect();
        if (!TryLowerHardLimit(heapBytes))
        {
            _pendingHeapBytes = heapBytes;
            LogExceeded(limit, MemoryText.Mebibytes(_runtime.SurvivedBytes));
        }
    }

    private void ContinueLowering(long heapBytes)
    {
        // The runtime keeps the memory of deleted data for reuse, and counts it against a new limit.
        bool hasShrunk = LeastHardLimitBytes <= heapBytes;
        if (hasShrunk && _time.GetElapsedTime(_collectedAt) >= _collectionPause)
        {
            Collect();
        }

        if (TryLowerHardLimit(heapBytes))
        {
            _pendingHeapBytes = null;
            LogFits();
        }
    }

    /// <summary>This stops all threads, but the kernel would kill a process that keeps its garbage.</summary>
    private void Collect()
    {
        _runtime.Collect();
        _collectedAt = _time.GetTimestamp();
    }

    /// <returns>Whether the hard limit has reached <paramref name="heapBytes"/>.</returns>
    private bool TryLowerHardLimit(long heapBytes)
    {
        long hardLimitBytes = Math.Max(heapBytes, LeastHardLimitBytes);
        if (hardLimitBytes < _runtime.HardLimitBytes && !_runtime.TrySetHardLimit(hardLimitBytes))
        {
            return false;
        }

        return _runtime.HardLimitBytes <= heapBytes;
    }

    [LoggerMessage(130, LogLevel.Information, "the memory limit has changed: limit={Limit} heap={Heap}")]
    private partial void LogChanged(string limit, string heap);

    [LoggerMessage(131, LogLevel.Warning, "a restart is needed to use all of the new memory limit: limit={Limit} usable={Usable}")]
    private partial void LogNeedsRestart(string limit, string usable);

    [LoggerMessage(
        132,
        LogLevel.Warning,
        "more memory is in use than the new limit allows, so what needs more is refused; raise the limit: limit={Limit} used={Used}")]
    private partial void LogExceeded(string limit, string used);

    [LoggerMessage(133, LogLevel.Information, "the memory in use fits into the new limit now")]
    private partial void LogFits();

    [LoggerMessage(134, LogLevel.Warning, "the memory limit cannot be read, so a change of it has no effect: error={Error}")]
    private partial void LogUnreadable(string error);
}
