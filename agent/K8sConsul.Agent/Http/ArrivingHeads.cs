using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace K8sConsul.Agent.Http;

/// <summary>
/// The input of an HTTP/1 connection. It admits the head of a request while that arrives, because Kestrel collects megabytes of it before
/// any handler runs. It also shows Kestrel the lines that <see cref="HeadRepair"/> has rewritten in place of those that have arrived.
/// </summary>
internal sealed class ArrivingHeads(PipeReader input, ExplainingWriter output, MemoryBudget budget, TimeProvider time)
    : PipeReader, IDuplexPipe, IDisposable
{
    /// <summary>Closing a connection with unread bytes resets it, and the caller would lose the refusal. So it may go on sending.</summary>
    private static readonly TimeSpan _discardTime = TimeSpan.FromSeconds(2);

    private readonly PipeReader _input = input;
    private readonly RequestMemory _memory = new(budget);
    private readonly HeadRepair _repair = new();

    /// <summary>The request whose body is being read. Kestrel clears its target before it reads the next head.</summary>
    private IHttpRequestFeature? _served;

    /// <summary>The part of a head that Kestrel is parsing; empty at all other times.</summary>
    private ReadOnlySequence<byte> _parsing;

    /// <summary>If <see cref="_parsing"/> is a repair, the end of the input that it stands for.</summary>
    private SequencePosition? _replacedEnd;

    private long _parsedLines;
    private long _parsedLength;
    private long _unparsedLength;
    private long _admittedBytes = HeadMemory.FreeBytes;

    public PipeReader Input => this;

    public PipeWriter Output => output;

    private ConnectionMemory? Connection { get; init; }

    public static Func<ConnectionDelegate, ConnectionDelegate> Guard(MemoryBudget budget, KestrelRefusals refusals, TimeProvider time) =>
        next => async connection =>
        {
            IDuplexPipe plain = connection.Transport;
            ITlsApplicationProtocolFeature? tls = connection.Features.Get<ITlsApplicationProtocolFeature>();
            bool isHttp2 = tls?.ApplicationProtocol.Span.SequenceEqual("h2"u8) == true;
            using ArrivingHeads? heads = isHttp2 ? null : Attach(connection, budget, refusals, time);
            try
            {
                await next(connection).ConfigureAwait(false);
            }
            finally
            {
                connection.Transport = plain;
                refusals.Forget(connection);
            }
        };

    /// <summary>The head is complete. From here on, a <see cref="RequestMemory"/> counts it.</summary>
    /// <param name="isFromProxy">The later heads on the connection of a proxy count against the share of proxies.</param>
    public void EndHead(IHttpRequestFeature request, bool isFromProxy)
    {
        _served = request;
        _repair.BeginHead();
        output.IsReadingHead = false;
        Connection?.SetIdle(isIdle: false);
        _parsedLines = 0;
        _parsedLength = 0;
        _unparsedLength = 0;
        _admittedBytes = HeadMemory.FreeBytes;
        _memory.Dispose();
        if (isFromProxy)
        {
            _memory.SwitchTo(budget.ProxyWatches);
        }
    }

    public void Dispose() => _memory.Dispose();

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_served?.RawTarget is not null)
        {
            return _input.ReadAsync(cancellationToken);
        }

        _served = null;
        output.IsReadingHead = true;
        Connection?.SetIdle(isIdle: true);
        return ReadHeadAsync(cancellationToken);
    }

    public override bool TryRead(out ReadResult result) => _input.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!_parsing.IsEmpty)
        {
            ReadOnlySequence<byte> parsed = _parsing.Slice(0, consumed);
            foreach (ReadOnlyMemory<byte> segment in parsed)
            {
                _parsedLines += segment.Span.Count((byte)'\n');
            }

            _parsedLength += parsed.Length;
            _unparsedLength = _parsing.Length - parsed.Length;
            _parsing = default;
        }

        // A repair consists of complete lines, so Kestrel has either parsed all of it or refused the request.
        _input.AdvanceTo(_replacedEnd ?? consumed, _replacedEnd ?? examined);
        _replacedEnd = null;
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    private static ArrivingHeads Attach(ConnectionContext connection, MemoryBudget budget, KestrelRefusals refusals, TimeProvider time)
    {
        IDuplexPipe plain = connection.Transport;
        var heads = new ArrivingHeads(plain.Input, new ExplainingWriter(connection, plain.Output, refusals), budget, time)
        {
            Connection = connection.Features.Get<ConnectionMemory>(),
        };
        connection.Features.Set(heads);
        connection.Transport = heads;
        return heads;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> ReadHeadAsync(CancellationToken cancellationToken)
    {
        // Every connection may fill its read buffer. So the first request of a proxy with hundreds of upstreams needs no share yet.
        long unparsedLength = Math.Max(_unparsedLength - MemoryBudget.SmallBytesMax, 0);
        long bytes = HeadSize.OfIncomplete(_parsedLines, _parsedLength + unparsedLength);
        if (bytes > _admittedBytes)
        {
            await AdmitAsync(bytes, cancellationToken).ConfigureAwait(false);
        }

        ReadResult read = await _input.ReadAsync(cancellationToken).ConfigureAwait(false);
        if (_repair.FindReplacement(read.Buffer, out long replacedLength) is { } repaired)
        {
            _replacedEnd = read.Buffer.GetPosition(replacedLength);
            read = new ReadResult(new ReadOnlySequence<byte>(repaired), read.IsCanceled, isCompleted: false);
        }

        _parsing = read.Buffer;
        return read;
    }

    /// <exception cref="ConnectionAbortedException">The request was refused. Kestrel then closes the connection.</exception>
    private async Task AdmitAsync(long bytes, CancellationToken cancellationToken)
    {
        _admittedBytes = bytes + (bytes / 2);
        try
        {
            await _memory.AdmitHeadAsync(_admittedBytes, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            await RefuseAsync(refused).ConfigureAwait(false);
            throw new ConnectionAbortedException(refused.Message, refused);
        }
    }

    private async Task RefuseAsync(ApiRefusedException refused)
    {
        using var limit = new CancellationTokenSource(_discardTime, time);
        try
        {
            await Output.WriteAsync(new HeadRefusal(refused.Status, refused.Message).ToBytes(), limit.Token).ConfigureAwait(false);
            await _input.CopyToAsync(Stream.Null, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The caller has had its time to read the refusal, or Kestrel has given up the connection.
        }
    }
}
