using K8sConsul.Raft;
using K8sConsul.Storage;

namespace K8sConsul.Server.Consensus;

/// <summary>
/// A snapshot that followers are receiving. It stays open between pieces, because an open snapshot remains readable after the store has
/// deleted it. Thread-safe; both methods wait for the disk.
/// </summary>
internal sealed class OutgoingSnapshot(ISnapshotStore store, SnapshotMeta meta) : IDisposable
{
    private readonly Lock _gate = new();
    private ISnapshotReader? _reader;
    private bool _isClosed;

    /// <returns>The number of bytes read; none after the transfer has ended.</returns>
    /// <exception cref="StorageException">The snapshot is gone, or cannot be read.</exception>
    public int Read(long offset, Span<byte> into)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return 0;
            }

            _reader ??= store.Open(meta);
            return _reader.Read(offset, into);
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isClosed = true;
            _reader?.Dispose();
        }
    }
}
