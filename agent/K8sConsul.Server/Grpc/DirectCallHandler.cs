using System.IO.Pipelines;
using System.Net;
using System.Net.Http.Headers;
using K8sConsul.Grpc.Net;
using K8sConsul.Timing;

namespace K8sConsul.Grpc;

/// <summary>
/// Makes the calls of <see cref="GrpcConnection.DirectMethods"/> as direct calls (<see cref="DirectStream"/>). All other calls go to
/// <paramref name="http2"/>, and so does a call whose peer accepts no direct one.
/// </summary>
internal sealed class DirectCallHandler(GrpcConnection settings, TimeProvider time, HttpMessageHandler http2) : DelegatingHandler(http2)
{
    private const int ReadBufferBytes = 16 * 1024;

    /// <summary>As long as the PINGs of HTTP/2 wait for a peer that hangs.</summary>
    private static readonly TimeSpan _prefaceTimeout = TimeSpan.FromSeconds(20);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (settings.DirectMethods.Contains(request.RequestUri!.AbsolutePath, StringComparer.Ordinal)
            && await TryCallAsync(request, cancellationToken).ConfigureAwait(false) is { } response)
        {
            return response;
        }

        return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>Null if the peer has refused the connection or the preface. Nothing of the call was sent then.</returns>
    private async Task<HttpResponseMessage?> TryCallAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (await TryConnectAsync(request.RequestUri!, cancellationToken).ConfigureAwait(false) is not { } connection)
        {
            return null;
        }

        var response = new HttpResponseMessage(HttpStatusCode.OK) { Version = HttpVersion.Version20, RequestMessage = request };
        PipeReader input = PipeReader.Create(connection, new StreamPipeReaderOptions(bufferSize: ReadBufferBytes));
        var call = new DirectStream(input, PipeWriter.Create(connection), () => HeadersOf(request))
        {
            Connection = connection,
            OnTrailers = trailers => trailers.ForEach(field => response.TrailingHeaders.TryAddWithoutValidation(field.Name, field.Value)),
        };

        // From here on, disposing the response closes the connection.
        response.Content = new StreamContent(call);
        try
        {
            if (!await IsAcceptedAsync(call, cancellationToken).ConfigureAwait(false))
            {
                response.Dispose();
                return null;
            }

            _ = SendBodyAsync(request.Content!, call, cancellationToken);
            foreach ((string name, string value) in await call.ReadHeadersAsync(cancellationToken).ConfigureAwait(false))
            {
                if (!response.Headers.TryAddWithoutValidation(name, value))
                {
                    response.Content.Headers.TryAddWithoutValidation(name, value);
                }
            }

            return response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    private async Task<Stream?> TryConnectAsync(Uri peer, CancellationToken cancellationToken)
    {
        try
        {
            return await settings.ConnectAsync(peer.IdnHost, peer.Port, isDirect: true, time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is DialException or TlsHandshakeException)
        {
            // A peer at its limit of connections still serves the open ones. Without such a one, the HTTP/2 call reports the cause.
            return null;
        }
    }

    private async Task<bool> IsAcceptedAsync(DirectStream call, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(_prefaceTimeout, time, cancellationToken);
        try
        {
            await call.WritePrefaceAsync(deadline.Token).ConfigureAwait(false);
            await call.ReadPrefaceAsync(deadline.Token).ConfigureAwait(false);
            return true;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw GrpcConnection.TimedOut();
        }
        catch (IOException)
        {
            // The peer is of an earlier release, or has too many direct calls. Any other cause will fail the HTTP/2 call too.
            return false;
        }
    }

    private static async Task SendBodyAsync(HttpContent body, DirectStream call, CancellationToken cancellationToken)
    {
        try
        {
            await body.CopyToAsync(call, cancellationToken).ConfigureAwait(false);
            await call.WriteTrailersAsync([], cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
            when (failure is IOException or HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            // The call has ended, or the connection is broken. The reader of the response gets the peer's status or the failure.
        }
    }

    private static IEnumerable<(string Name, string Value)> HeadersOf(HttpRequestMessage request)
    {
        yield return (DirectStream.PathHeader, request.RequestUri!.AbsolutePath);
        foreach ((string name, HeaderStringValues values) in request.Headers.NonValidated.Concat(request.Content!.Headers.NonValidated))
        {
            yield return (name, values.ToString());
        }
    }
}
