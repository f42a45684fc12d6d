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

    /// <param name="wrapped">Whether the response gets the headers that all responses of the API have.</param>
    /// <returns>The status that was sent. It is that of a refusal if there was no memory for the response.</returns>
    /// <exception cref="ReaderStalledException">The caller must abort the connection.</exception>
    public async ValueTask<int> WriteAsync(IFeatureCollection context, ApiResponse response, HttpApiOptions options, bool wrapped)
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
            await WriteEndlessAsync(context, response).ConfigureAwait(false);
            return response.Status;
        }

        return await WriteLargeAsync(context, response, options, wrapped).ConfigureAwait(false);
    }

    private static void SetHeaders(IFeatureCollection context, ApiResponse apiResponse, HttpApiOptions options, bool wrapped)
    {
        var response = context.GetRequiredFeature<IHttpResponseFeature>();
        response.StatusCode = apiResponse.Status;
        if (wrapped)
        {
            response.Headers.Vary = "Accept-Encoding";
            response.Headers["X-Consul-Default-Acl-Policy"] = options.DefaultAclPolicy;
            if (options.TranslatesAddresses)
            {
                response.Headers["X-Consul-Translate-Addresses"] = "true";
            }

            foreach ((string name, string value) in options.ResponseHeaders)
            {
                response.Headers[name] = value;
            }
        }

        bool isHttp2 = HttpProtocol.IsHttp2(context.GetRequiredFeature<IHttpRequestFeature>().Protocol);
        foreach ((string name, string value) in apiResponse.Headers)
        {
            // HTTP/2 has no Connection header; there the client ends its stream.
            if (!isHttp2 || name != "Connection")
            {
                response.Headers[name] = Printable(value);
            }
        }

        // Added here, so that it also covers responses of older servers.
        if (response.Headers.ContainsKey("X-Consul-Knownleader"))
        {
            response.Headers.TryAdd("X-Consul-Query-Backend", "blocking-query");
        }

        if (apiResponse.ContentType is { } type)
        {
            response.Headers.ContentType = type;
        }
    }

    /// <summary>Percent-encodes all but printable ASCII, which Kestrel would refuse. A header may quote a name from the request.</summary>
    private static string Printable(string value) => value.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? string.Concat(value.EnumerateRunes().Select(Printable))
        : value;

    private static string Printable(Rune rune) => rune.Value is >= ' ' and <= '~' ? rune.ToString() : Uri.EscapeDataString(rune.ToString());

    private static async ValueTask WriteSmallAsync(IFeatureCollection context, ApiResponse response)
    {
        ReadOnlyMemory<byte> bytes = response.Body;
        IHeaderDictionary headers = context.GetRequiredFeature<IHttpResponseFeature>().Headers;
        var body = context.GetRequiredFeature<IHttpResponseBodyFeature>();
        bool compresses = bytes.Length >= GzipBytesMin && MayCompress(context.GetRequiredFeature<IHttpRequestFeature>(), response);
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

    private async Task WriteEndlessAsync(IFeatureCollection context, ApiResponse response)
    {
        var body = context.GetRequiredFeature<IHttpResponseBodyFeature>();
        await body.StartAsync(CancellationToken.None).ConfigureAwait(false);
        CancellationToken gone = context.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;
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

    private async ValueTask<int> WriteLargeAsync(IFeatureCollection context, ApiResponse response, HttpApiOptions options, bool wrapped)
    {
        var request = context.GetRequiredFeature<IHttpRequestFeature>();
        CancellationToken gone = context.GetRequiredFeature<IHttpRequestLifetimeFeature>().RequestAborted;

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
            IHeaderDictionary headers = context.GetRequiredFeature<IHttpResponseFeature>().Headers;
            if (compresses)
            {
                headers.ContentEncoding = "gzip";
            }

            headers.ContentLength = transfer.Length;
            var body = context.GetRequiredFeature<IHttpResponseBodyFeature>();
            await body.StartAsync(gone).ConfigureAwait(false);
            await transfer.SendAsync(body.Stream.WriteAsync, gone).ConfigureAwait(false);
            return response.Status;
        }
    }
}
