using System.IO.Compression;
using System.Text;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.GoJson;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace K8sConsul.Agent.Http;

/// <summary>Writes an <see cref="ApiResponse"/> to an HTTP connection: a small one at once, a large one in pieces and within the budget.</summary>
/// <param name="stopping">Cancelled when the agent stops.</param>
internal sealed class ResponseWriter(MemoryBudget budget, CancellationToken stopping)
{
    /// <summary>Bodies below this are not worth compressing.</summary>
    private const int GzipBytesMin = 1400;

    private const string BackendHeader = "X-Consul-Query-Backend";

    /// <param name="wrapped">Whether the response gets the headers that all responses of the API have.</param>
    /// <returns>The status that was sent. It is that of a refusal if there was no memory for the response.</returns>
    /// <exception cref="ReaderStalledException">The caller must abort the connection.</exception>
    public async ValueTask<int> WriteAsync(HttpExchange context, ApiResponse response, HttpApiOptions options, bool wrapped)
    {
        if (response.IsSmall)
        {
            SetHeaders(context, response, options, wrapped);
            await WriteSmallAsync(context, response).ConfigureAwait(false);
            return response.Status;
        }

        if (response.IsEndless)
        {
            SetHeaders(context, response, options, wrapped);

            // Otherwise nginx holds back the lines, and even the headers, until its buffer is full.
            context.Response.Headers["X-Accel-Buffering"] = "no";
            await WriteEndlessAsync(context, response).ConfigureAwait(false);
            return response.Status;
        }

        return await WriteLargeAsync(context, response, options, wrapped).ConfigureAwait(false);
    }

    private static void SetHeaders(HttpExchange context, ApiResponse apiResponse, HttpApiOptions options, bool wrapped)
    {
        context.Response.StatusCode = apiResponse.Status;
        IHeaderDictionary headers = context.Response.Headers;

        // Asking Kestrel whether it has the header would cost as much as setting it.
        bool hasBackend = false;
        if (wrapped)
        {
            headers.Vary = "Accept-Encoding";
            headers["X-Consul-Default-Acl-Policy"] = options.DefaultAclPolicy;
            if (options.TranslatesAddresses)
            {
                headers["X-Consul-Translate-Addresses"] = "true";
            }

            foreach ((string name, string value) in options.ResponseHeaders)
            {
                headers[name] = value;
                hasBackend |= IsNamed(name, BackendHeader);
            }
        }

        bool isHttp2 = HttpProtocol.IsHttp2(context.Request.Protocol);
        bool isRead = false;
        IReadOnlyList<KeyValuePair<string, string>> own = apiResponse.Headers;
        for (int index = 0; index < own.Count; index++)
        {
            (string name, string value) = own[index];
            isRead |= IsNamed(name, "X-Consul-Knownleader");
            hasBackend |= IsNamed(name, BackendHeader);

            // HTTP/2 has no Connection header; there the client ends its stream.
            if (!isHttp2 || name != "Connection")
            {
                headers[name] = Printable(value);
            }
        }

        // Added here, so that it also covers responses of older servers.
        if (isRead && !hasBackend)
        {
            headers[BackendHeader] = "blocking-query";
        }

        if (apiResponse.ContentType is { } type)
        {
            headers.ContentType = type;
        }
    }

    private static bool IsNamed(string name, string known) =>
        name.Length == known.Length && name.Equals(known, StringComparison.OrdinalIgnoreCase);

    /// <summary>Percent-encodes all but printable ASCII, which Kestrel would refuse. A header may quote a name from the request.</summary>
    private static string Printable(string value) => value.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? string.Concat(value.EnumerateRunes().Select(Printable))
        : value;

    private static string Printable(Rune rune) => rune.Value is >= ' ' and <= '~' ? rune.ToString() : Uri.EscapeDataString(rune.ToString());

    private static async ValueTask WriteSmallAsync(HttpExchange context, ApiResponse response)
    {
        ReadOnlyMemory<byte> bytes = response.Body;
        IHeaderDictionary headers = context.Response.Headers;
        IHttpResponseBodyFeature body = context.ResponseBody;
        bool compresses = bytes.Length >= GzipBytesMin && MayCompress(context.Request, response);
        if (compresses && response.Shared is { } shared)
        {
            headers.ContentEncoding = "gzip";
            bytes = shared.CompressSmall();
        }
        else if (compresses)
        {
            headers.ContentEncoding = "gzip";
            using var packed = new PooledBuffer(bytes.Length / 2);
            await using (var gzip = new GZipStream(new BufferStream(packed), CompressionLevel.Fastest))
            {
                gzip.Write(bytes.Span);
            }

            headers.ContentLength = packed.Length;
            await body.Writer.WriteAsync(packed.Memory).ConfigureAwait(false);
            return;
        }

        headers.ContentLength = bytes.Length;
        if (!bytes.IsEmpty)
        {
            await body.Writer.WriteAsync(bytes).ConfigureAwait(false);
        }
    }

    private static bool MayCompress(IHttpRequestFeature request, ApiResponse response) =>
        RequestReader.AcceptsGzip(request) && !RelayedGzip.IsCompressed(response);

    private async Task WriteEndlessAsync(HttpExchange context, ApiResponse response)
    {
        IHttpResponseBodyFeature body = context.ResponseBody;
        await body.StartAsync(CancellationToken.None).ConfigureAwait(false);
        CancellationToken gone = context.Lifetime.RequestAborted;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(gone, response.EndsWithAgent ? stopping : CancellationToken.None);
        try
        {
            await response.WriteBodyAsync(body.Stream, end.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (response.EndsWithAgent && !gone.IsCancellationRequested)
        {
            // The agent is stopping, which is the normal end of this stream.
        }

        await body.CompleteAsync().ConfigureAwait(false);
    }

    private async ValueTask<int> WriteLargeAsync(HttpExchange context, ApiResponse response, HttpApiOptions options, bool wrapped)
    {
        IHttpRequestFeature request = context.Request;
        CancellationToken gone = context.Lifetime.RequestAborted;

        // A stream that is not JSON is a snapshot, which is compressed already.
        bool compresses = MayCompress(request, response) && (response.Stream is null || response.ContentType == ApiResponse.JsonType);
        ResponseTransfer transfer;
        try
        {
            transfer = await ResponseTransfer.AdmitAsync(budget, response, request.Method, compresses, gone).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            using ApiResponse refusal = refused.ToResponse();
            return await WriteAsync(context, refusal, options, wrapped).ConfigureAwait(false);
        }

        using (transfer)
        {
            SetHeaders(context, response, options, wrapped);
            IHeaderDictionary headers = context.Response.Headers;
            if (compresses)
            {
                headers.ContentEncoding = "gzip";
            }

            headers.ContentLength = transfer.Length;
            IHttpResponseBodyFeature body = context.ResponseBody;
            await body.StartAsync(gone).ConfigureAwait(false);
            await transfer.SendAsync(body.Stream.WriteAsync).ConfigureAwait(false);
            return response.Status;
        }
    }
}
