using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Proxy.Http;

/// <summary>A Kestrel endpoint for connections that are accepted already.</summary>
internal sealed class ChannelListener : EndPoint, IConnectionListener
{
    // Each item is an open socket, so the limit on file descriptors bounds the queue.
    private readonly Channel<ConnectionContext> _queue = Channel.CreateUnbounded<ConnectionContext>();

    public EndPoint EndPoint => this;

    public void Add(ConnectionContext connection) => ObjectDisposedException.ThrowIf(!_queue.Writer.TryWrite(connection), this);

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _queue.Reader.WaitToReadAsync(cancellationToken) ? await _queue.Reader.ReadAsync(cancellationToken) : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        _queue.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }
}
