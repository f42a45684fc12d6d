using System.Buffers;
using K8sConsul.Proxy.Transport;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Http;

/// <summary>Streams a request body and keeps a copy while it is small, so that a retry can send it again.</summary>
internal sealed class ReplayableBody : AsyncStream
{
    public const int BytesMax = 64 * 1024;

    private readonly Stream _source;
    private readonly bool _isHttp2;

    /// <summary>All that was read from the source; null once a replay is impossible.</summary>
    private ArrayBufferWriter<byte>? _copy = new();
    private int _position;
    private bool _isCopyComplete;

    private ReplayableBody(HttpRequest request)
    {
        _source = request.Body;
        _isHttp2 = HttpProtocol.IsHttp2(request.Protocol);
    }

    public override bool CanWrite => false;

    public bool CanReplay => _copy is not null;

    public static async ValueTask<ReplayableBody> InstallAsync(HttpRequest request, CancellationToken cancellationToken)
    {
        var body = new ReplayableBody(request);
        request.Body = body;

        // A failed attempt cancels its pending read, which an HTTP/1 body does not survive. So a small one is read first.
        if (!body._isHttp2 && request.ContentLength is > 0 and <= BytesMax and long length && request.Headers.Expect.Count == 0)
        {
            await body._source.ReadExactlyAsync(body._copy!.GetMemory((int)length)[..(int)length], cancellationToken);
            body._copy.Advance((int)length);
            body._isCopyComplete = true;
        }

        return body;
    }

    public void Rewind() => _position = 0;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        int count;
        if (_copy is not null && (_isCopyComplete || _position < _copy.WrittenCount))
        {
            count = Math.Min(buffer.Length, _copy.WrittenCount - _position);
            _copy.WrittenMemory.Slice(_position, count).CopyTo(buffer);
            _position += count;
            return count;
        }

        ArrayBufferWriter<byte>? copy = _copy;
        _copy = _isHttp2 ? copy : null;
        count = await _source.ReadAsync(buffer, cancellationToken);
        _copy = copy?.WrittenCount + count <= BytesMax ? copy : null;
        _copy?.Write(buffer.Span[..count]);
        _position = _copy?.WrittenCount ?? 0;
        return count;
    }
}
