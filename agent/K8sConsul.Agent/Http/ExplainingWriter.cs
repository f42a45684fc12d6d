using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Agent.Http;

/// <summary>The output of an HTTP/1 connection. It replaces Kestrel's refusal of a head, which has no text, by one that says why.</summary>
internal sealed class ExplainingWriter(ConnectionContext connection, PipeWriter output, KestrelRefusals refusals) : PipeWriter
{
    /// <summary>Takes all that Kestrel writes once its refusal has been replaced. Null until then.</summary>
    private ArrayBufferWriter<byte>? _discarded;

    /// <summary>While Kestrel reads a head, no handler writes a response.</summary>
    public bool IsReadingHead { get; set; }

    public override bool CanGetUnflushedBytes => output.CanGetUnflushedBytes;

    public override long UnflushedBytes => output.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0) => FindDiscarded() is { } discarded
        ? discarded.GetMemory(sizeHint)
        : output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => FindDiscarded() is { } discarded
        ? discarded.GetSpan(sizeHint)
        : output.GetSpan(sizeHint);

    public override void Advance(int bytes)
    {
        if (_discarded is null)
        {
            output.Advance(bytes);
        }
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        output.FlushAsync(cancellationToken);

    public override void CancelPendingFlush() => output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => output.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => output.CompleteAsync(exception);

    private ArrayBufferWriter<byte>? FindDiscarded()
    {
        if (IsReadingHead && _discarded is null && refusals.Take(connection) is { } refusal)
        {
            output.Write(refusal.ToBytes());
            _discarded = new ArrayBufferWriter<byte>();
        }

        return _discarded;
    }
}
