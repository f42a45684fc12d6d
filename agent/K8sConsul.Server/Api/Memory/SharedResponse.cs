using System.IO.Compression;

namespace K8sConsul.Api.Memory;

/// <summary>
/// The response that several equal requests get. Its body is encoded and compressed once for all of them. Their responses keep it alive,
/// and everything else must refer to it weakly. Thread-safe.
/// </summary>
public sealed class SharedResponse
{
    /// <summary>A body up to this size is encoded at once, and a larger one when it is sent.</summary>
    internal const int WholeBytesMax = 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly int _status;
    private readonly string? _contentType;
    private readonly KeyValuePair<string, string>[] _headers;

    /// <summary>Empty if the body is large.</summary>
    private readonly byte[] _whole = [];

    /// <summary>Null unless the body is large, because it keeps a version of the state alive.</summary>
    private readonly Func<ApiResponse>? _render;

    /// <summary>The plain and the compressed body. Only their transfers may keep them alive, because only those are counted.</summary>
    private readonly WeakReference<SharedBody>?[] _bodies = new WeakReference<SharedBody>?[2];

    /// <summary>For each of the bodies, whether the budget had no room for it. It is not encoded in vain again.</summary>
    private readonly bool[] _wasRefused = new bool[2];

    private byte[]? _smallCompressed;

    /// <param name="render">Has no side effect, and gives the same response each time.</param>
    public SharedResponse(Func<ApiResponse> render)
    {
        using ApiResponse first = render();
        _status = first.Status;
        _contentType = first.ContentType;
        _headers = [.. first.Headers];
        if (first.TryGetBody(WholeBytesMax, out ReadOnlyMemory<byte> body))
        {
            _whole = body.ToArray();
        }
        else
        {
            _render = render;
        }
    }

    internal bool IsLarge => _render is not null;

    /// <summary>Returns a response of the caller's own.</summary>
    public ApiResponse NewResponse()
    {
        var response = new ApiResponse
        {
            Status = _status,
            ContentType = _contentType,
            FixedBody = _whole,
            SourceBytes = _whole.Length,
            Shared = this,
        };
        foreach ((string name, string value) in _headers)
        {
            response.WithHeader(name, value);
        }

        return response;
    }

    /// <summary>The body of a response that <see cref="ApiResponse.IsSmall"/>, in gzip's format.</summary>
    public ReadOnlyMemory<byte> CompressSmall()
    {
        lock (_gate)
        {
            if (_smallCompressed is null)
            {
                using var packed = new MemoryStream();
                using (var gzip = new GZipStream(packed, CompressionLevel.Fastest, leaveOpen: true))
                {
                    gzip.Write(_whole);
                }

                _smallCompressed = packed.ToArray();
            }

            return _smallCompressed;
        }
    }

    /// <summary>A response whose body no other one shares.</summary>
    internal ApiResponse Render() => _render?.Invoke() ?? new ApiResponse { FixedBody = _whole, SourceBytes = _whole.Length };

    /// <returns>The body, which the caller must leave; null if there is no memory for it, so that the caller must encode its own.</returns>
    internal async ValueTask<SharedBody?> TryJoinAsync(RequestPool pool, bool compresses)
    {
        int form = compresses ? 1 : 0;
        SharedBody? body;
        lock (_gate)
        {
            if (_wasRefused[form])
            {
                return null;
            }

            if (_bodies[form] is not { } known || !known.TryGetTarget(out body))
            {
                body = new SharedBody(Render, pool, compresses);
                _bodies[form] = new WeakReference<SharedBody>(body);
            }
        }

        if (await body.TryJoinAsync().ConfigureAwait(false))
        {
            return body;
        }

        lock (_gate)
        {
            _wasRefused[form] = true;
        }

        return null;
    }
}
