using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Relaying;

/// <summary>Reads a response of HashiCorp's HTTP API. A large body is passed on as it arrives.</summary>
internal static class SourceResponse
{
    private const string LastContactHeader = "X-Consul-Lastcontact";

    /// <summary>An estimate of what the connection buffers of a body that is not read.</summary>
    private const int StreamBytes = 1024 * 1024;

    /// <summary>The headers about the data. The caller's own agent adds those about an agent.</summary>
    private static readonly string[] _headers =
    [
        "X-Consul-Index", "X-Consul-Knownleader", "X-Consul-Effective-Consistency", "X-Consul-Reason", ApiResponse.FilteredByAclsHeader,
        "Allow", "Retry-After", "Content-Security-Policy", "X-Content-Type-Options",
    ];

    /// <param name="message">The result owns it. After an exception, the caller still does.</param>
    /// <param name="ageMin">The least age to report.</param>
    public static async Task<ApiResponse> ReadAsync(HttpResponseMessage message, TimeSpan ageMin, CancellationToken cancellationToken)
    {
        Stream body = await message.Content.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false);
        byte[] start = await ReadStartAsync(body, cancellationToken).ConfigureAwait(false);
        bool isWhole = start.Length <= MemoryBudget.SmallBytesMax;
        int status = (int)message.StatusCode;
        var response = new ApiResponse
        {
            Status = status,
            Code = status < 400 ? RefusalCode.None : RefusalTexts.CodeOf(status, Encoding.UTF8.GetString(start)),
            ContentType = Find(message.Content.Headers, "Content-Type"),
            FixedBody = isWhole ? start : default,
            Stream = isWhole ? null : CopyAsync,
            SourceBytes = isWhole ? start.Length : StreamBytes,
            Resource = message,
        };
        foreach (string name in _headers)
        {
            if ((Find(message.Headers, name) ?? Find(message.Content.Headers, name)) is { } value)
            {
                response.WithHeader(name, value);
            }
        }

        if (long.TryParse(Find(message.Headers, LastContactHeader), CultureInfo.InvariantCulture, out long ageMs))
        {
            response.WithHeader(LastContactHeader, Math.Max(ageMs, (long)ageMin.TotalMilliseconds).ToString(CultureInfo.InvariantCulture));
        }

        return response;

        async Task CopyAsync(Stream output, CancellationToken stop)
        {
            await output.WriteAsync(start, stop).ConfigureAwait(false);
            await body.CopyToAsync(output, ResponseTransfer.PieceBytes, stop).ConfigureAwait(false);
        }
    }

    /// <summary>Reads to the end, or until the body is known not to be small.</summary>
    private static async Task<byte[]> ReadStartAsync(Stream body, CancellationToken cancellationToken)
    {
        using var buffer = new PooledBuffer();
        while (buffer.Length <= MemoryBudget.SmallBytesMax
            && await body.ReadAsync(buffer.GetMemory(1024), cancellationToken).ConfigureAwait(false) is > 0 and int count)
        {
            buffer.Advance(count);
        }

        return buffer.Span.ToArray();
    }

    private static string? Find(HttpHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out HeaderStringValues values) ? values.ToString() : null;
}
