using System.Buffers;
using System.IO.Pipelines;
using K8sConsul.Proxy.Listeners;
using K8sConsul.Proxy.Transport;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Proxy.Http;

/// <summary>Presents an accepted connection, after TLS, to Kestrel.</summary>
internal sealed class HttpTransport : DefaultConnectionContext, IDuplexPipe
{
    private const int SegmentBytes = 16 * 1024;

    /// <summary>Must exceed the largest request head, which Kestrel consumes only in whole lines.</summary>
    private const int BufferedBytesMax = 256 * 1024;

    /// <summary>How long a draining HTTP/2 connection still takes requests, which the client may have sent before it learned of that.</summary>
    public static readonly TimeSpan DrainNotice = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan _linger = TimeSpan.FromSeconds(1);
    private static readonly PipeOptions _inline = Options(PipeScheduler.Inline);

    // The sender queues behind the streams that are ready, so their frames share one TLS record and one system call.
    private static readonly PipeOptions _coalescing = Options(PipeScheduler.ThreadPool);

    /// <summary>GOAWAY with the highest stream ID: it refuses no request, but the client starts no more (RFC 9113 §6.8).</summary>
    private static readonly byte[] _shutdownNotice = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0];

    private readonly ProxyRuntime _runtime;
    private readonly Pipe _input = new(_inline);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Pipe? _output;
    private bool _owesNotice;

    public HttpTransport(Connection connection, ProxyRuntime runtime)
    {
        _runtime = runtime;
        Connection = connection;
        Transport = this;
        Features.Set(connection);
    }

    public Connection Connection { get; }

    /// <summary>Cancelled when Kestrel is to take no more requests.</summary>
    public CancellationToken Closing { get; private set; }

    public PipeReader Input => _input.Reader;

    public PipeWriter Output => _output!.Writer;

    /// <summary>The start of the HTTP/2 preface. No HTTP/1 method has this name (RFC 9113 §3.4).</summary>
    private static ReadOnlySpan<byte> Http2Preface => "PRI "u8;

    /// <summary>
    /// Not before the first request, which .NET's client fails if its new connection ends unused. Not after Kestrel's own GOAWAY,
    /// whose stream ID must not be raised.
    /// </summary>
    private bool IsNoticeDue =>
        _owesNotice && Connection.Draining.IsCancellationRequested && Connection.HasRequested && !Closing.IsCancellationRequested;

    public async Task RunAsync(ChannelListener http1, ChannelListener http2)
    {
        using var closed = new CancellationTokenSource();
        ConnectionClosed = closed.Token;
        Task receiving = ReceiveAsync(closed);
        try
        {
            bool isHttp2 = await StartsWithPrefaceAsync();
            _output = new Pipe(isHttp2 ? _coalescing : _inline);
            await (isHttp2 ? ServeHttp2Async(http2) : ServeAsync(http1, Connection.Draining));

            // Closing with unread input sends a reset, which can overtake the last response or GOAWAY.
            await receiving.WaitAsync(_linger, _runtime.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            Connection.Link.Socket.Dispose();
            await Input.CompleteAsync();
            await receiving;
        }
    }

    public override void Abort(ConnectionAbortedException abortReason) => Connection.Link.Reset();

    /// <summary>Called by Kestrel when it has finished with the connection.</summary>
    public override async ValueTask DisposeAsync()
    {
        await Output.CompleteAsync();
        await Input.CompleteAsync();
        await base.DisposeAsync();
        _released.TrySetResult();
    }

    private static PipeOptions Options(PipeScheduler reader) =>
        new(pool: null, reader, PipeScheduler.Inline, BufferedBytesMax, BufferedBytesMax / 2, SegmentBytes,
            useSynchronizationContext: false);

    private async Task<bool> StartsWithPrefaceAsync()
    {
        using var deadline = new Deadline(HttpServer.IdleTimeout, _runtime.Time, CancellationToken.None);
        ReadResult first = await Input.ReadAtLeastAsync(Http2Preface.Length, deadline.Token);
        bool matches = new SequenceReader<byte>(first.Buffer).IsNext(Http2Preface);
        Input.AdvanceTo(first.Buffer.Start);
        return matches;
    }

    /// <summary>
    /// Kestrel closes a connection without active streams at once, and so refuses the requests that are on their way. Not all of those
    /// can be repeated, so it is asked only after the notice.
    /// </summary>
    private async Task ServeHttp2Async(ChannelListener kestrel)
    {
        using var closing = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _runtime.Time);
        await using CancellationTokenRegistration drain = Connection.Draining.Register(() =>
        {
            closing.CancelAfter(DrainNotice);
            _output!.Reader.CancelPendingRead();
        });
        _owesNotice = true;
        await ServeAsync(kestrel, closing.Token);
    }

    private Task ServeAsync(ChannelListener kestrel, CancellationToken closing)
    {
        Closing = closing;
        kestrel.Add(this);
        return Task.WhenAll(SendAsync(_output!.Reader), _released.Task);
    }

    private async Task ReceiveAsync(CancellationTokenSource closed)
    {
        Stream stream = Connection.Link.Stream;
        Exception? error = null;
        try
        {
            for (bool discard = false; ;)
            {
                _ = await stream.ReadAsync(Memory<byte>.Empty, CancellationToken.None);
                int count = await stream.ReadAsync(_input.Writer.GetMemory(SegmentBytes / 2), CancellationToken.None);
                if (count == 0)
                {
                    break;
                }

                if (!discard)
                {
                    _input.Writer.Advance(count);
                    discard = (await _input.Writer.FlushAsync(CancellationToken.None)).IsCompleted;
                }
            }
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            error = new ConnectionResetException(failure.Message, failure);
        }
        finally
        {
            await _input.Writer.CompleteAsync(error);
            await closed.CancelAsync();
        }
    }

    private async Task SendAsync(PipeReader output)
    {
        // An abort must also reach a receiver that waits for the application to take buffered input.
        await using CancellationTokenRegistration abort = Connection.Aborted.Register(_input.Writer.CancelPendingFlush);
        try
        {
            await CopyAsync(output);
            await Connection.Link.CloseWriteAsync();
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            Connection.Abort();
        }
        finally
        {
            await output.CompleteAsync();
        }
    }

    /// <summary>The shutdown notice goes between two of Kestrel's flushes, which hold whole frames.</summary>
    private async Task CopyAsync(PipeReader output)
    {
        Stream stream = Connection.Link.Stream;
        bool hasSent = false;
        ReadResult result;
        do
        {
            result = await output.ReadAsync(CancellationToken.None);
            foreach (ReadOnlyMemory<byte> segment in result.Buffer)
            {
                if (!segment.IsEmpty)
                {
                    await stream.WriteAsync(segment, CancellationToken.None);
                    hasSent = true;
                }
            }

            output.AdvanceTo(result.Buffer.End);

            // SETTINGS must be the first frame.
            if (hasSent && !result.IsCompleted && IsNoticeDue)
            {
                await stream.WriteAsync(_shutdownNotice, CancellationToken.None);
                _owesNotice = false;
            }
        }
        while (!result.IsCompleted);
    }
}
