using System.Net.Sockets;

namespace K8sConsul.Proxy.Transport;

/// <summary>The bytes that a connection has yet to send. Any thread may call it, and no call waits.</summary>
/// <param name="owner">Is woken after a failure, and when an answer of <see cref="HasRoom"/> or <see cref="IsSent"/> may change.</param>
internal sealed class OutputQueue(Link link, IWakeable owner) : IThreadPoolWorkItem
{
    /// <summary>Writers pause above this. With the 16 KiB that they write at a time, the queue fits in an array of 64 KiB.</summary>
    private const int PauseBytes = 47 * 1024;

    private readonly Lock _lock = new();
    private ByteBuffer _queued = new();

    /// <summary>Belongs to the sender while <see cref="_isSending"/> is set.</summary>
    private ByteBuffer _sending = new();
    private bool _isSending;
    private bool _isOwnerWaiting;
    private bool _isComplete;
    private bool _hasClosed;
    private bool _hasTakenError;
    private volatile bool _hasFailed;

    /// <summary>The peer takes no more. What it has sent can still be read.</summary>
    public bool HasFailed => _hasFailed;

    public int Length => _queued.Length;

    public bool HasRoom
    {
        get
        {
            if (_queued.Length < PauseBytes)
            {
                return true;
            }

            lock (_lock)
            {
                _isOwnerWaiting |= _queued.Length >= PauseBytes;
                return _queued.Length < PauseBytes;
            }
        }
    }

    /// <summary>All that was flushed has reached the kernel, or never will.</summary>
    public bool IsSent
    {
        get
        {
            lock (_lock)
            {
                _isOwnerWaiting |= _isSending;
                return !_isSending;
            }
        }
    }

    /// <summary>
    /// The kernel reports a reset only once. If a write has received that error, a read finds what looks like an orderly end.
    /// </summary>
    public bool MayHideReset
    {
        get
        {
            lock (_lock)
            {
                return _isSending || _hasTakenError;
            }
        }
    }

    /// <summary>Decides what <see cref="MayHideReset"/> leaves open, after a read has found the end of the input.</summary>
    /// <returns>Null while a write that is about to end may have received a reset. The owner is woken when it has ended.</returns>
    public bool? HidesReset()
    {
        lock (_lock)
        {
            if (!_isSending)
            {
                return _hasTakenError;
            }

            // A write can wait for long on a connection that is still open, but such a connection was not reset.
            if (TcpInfo.Of(link.Socket) is not { IsClosed: true })
            {
                return false;
            }

            _isOwnerWaiting = true;
            return null;
        }
    }

    /// <summary>Queues bytes until the next flush. It never wakes the owner, so the caller may hold a lock.</summary>
    public void Write(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second = default)
    {
        lock (_lock)
        {
            if (!_isComplete)
            {
                _queued.Append(first);
                _queued.Append(second);
            }
        }
    }

    /// <summary>Like <see cref="Write"/>, for all bytes of a buffer, which is empty afterwards.</summary>
    public void MoveFrom(ByteBuffer source)
    {
        lock (_lock)
        {
            if (_isComplete)
            {
                source.Clear();
            }
            else
            {
                _queued.MoveFrom(source);
            }
        }
    }

    /// <summary>Starts to send on this thread.</summary>
    public void Flush()
    {
        if (TryBecomeSender())
        {
            _ = SendAsync();
        }
    }

    /// <summary>Sends from the thread pool, so that what others write meanwhile shares the TLS record and the system call.</summary>
    public void FlushSoon()
    {
        if (TryBecomeSender())
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>The next flush closes the sending half after the queued bytes.</summary>
    public void Complete()
    {
        lock (_lock)
        {
            _isComplete = true;
        }
    }

    void IThreadPoolWorkItem.Execute() => _ = SendAsync();

    private bool TryBecomeSender()
    {
        if (_queued.Length == 0 && !_isComplete)
        {
            return false;
        }

        lock (_lock)
        {
            if (_isSending || _hasClosed)
            {
                return false;
            }

            _isSending = true;
            return true;
        }
    }

    private async Task SendAsync()
    {
        try
        {
            while (TakeBatch())
            {
                if (_sending.Length > 0)
                {
                    await link.Stream.WriteAsync(_sending.Memory);
                    _sending.Clear();
                }
                else
                {
                    await link.CloseWriteAsync();
                }
            }
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            lock (_lock)
            {
                _hasFailed = _isComplete = _hasClosed = true;
                _isSending = false;

                // A broken pipe means that the peer had closed in order before, or that a read has received the reset.
                _hasTakenError = failure.GetBaseException() is not SocketException { SocketErrorCode: SocketError.Shutdown };
                _queued.Clear();
                _sending.Clear();
            }

            owner.Wake();
        }
    }

    /// <returns>False if this sender is done. An empty batch stands for the end of the output.</returns>
    private bool TakeBatch()
    {
        bool wakes;
        bool continues;
        lock (_lock)
        {
            (_sending, _queued) = (_queued, _sending);
            bool closes = _sending.Length == 0 && _isComplete && !_hasClosed;
            _hasClosed |= closes;
            continues = _isSending = _sending.Length > 0 || closes;
            wakes = _isOwnerWaiting;
            _isOwnerWaiting = false;
        }

        if (wakes)
        {
            owner.Wake();
        }

        return continues;
    }
}
