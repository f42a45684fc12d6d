using System.Net.Http.Headers;
using K8sConsul.Go;
using K8sConsul.Timing;

namespace K8sConsul.Outside;

/// <summary>The HTTP client for services outside the cluster, such as Vault and identity providers. Thread-safe.</summary>
/// <remarks><see cref="RedirectRule"/> decides which redirects it follows, and <see cref="RetryRule"/> which requests it repeats.</remarks>
public sealed class OutsideClient : IDisposable
{
    /// <summary>A new connection resolves the name and loads the TLS options again.</summary>
    private static readonly TimeSpan _connectionLifetime = TimeSpan.FromMinutes(5);

    private readonly OutsideOptions _options;
    private readonly TimeProvider _time;
    private readonly Connector _connector;
    private readonly HttpClient _pooled;

    /// <summary>For requests that cannot be repeated: they would be lost on an idle connection that the server is just closing.</summary>
    private readonly HttpClient _unpooled;

    public OutsideClient(OutsideOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _connector = new Connector(options);
        _pooled = CreateClient(_connectionLifetime);
        _unpooled = CreateClient(TimeSpan.Zero);
    }

    public void Dispose()
    {
        _pooled.Dispose();
        _unpooled.Dispose();
        _connector.Dispose();
    }

    /// <returns>The last response, whatever its status is.</returns>
    /// <exception cref="OutsideException">There was no response, it was too large, or it was a redirect that is not allowed.</exception>
    public async Task<OutsideResponse> SendAsync(OutsideRequest request, CancellationToken cancellationToken)
    {
        if (!OutsideUrl.IsHttp(request.Url))
        {
            throw new OutsideException("the address is not an HTTP or HTTPS URL");
        }

        using var deadline = new Deadline(_options.Timeout, _time, cancellationToken);
        List<Uri> tried = [];
        try
        {
            return await RetryAsync(request, tried, deadline.Token).ConfigureAwait(false);
        }
        catch (UriFormatException invalid)
        {
            throw new OutsideException(invalid.Message);
        }
        catch (HttpRequestException failure)
        {
            throw new OutsideException(DescribeRoute(request.Url, tried[^1]) + ReasonOf(failure));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            long seconds = (long)_options.Timeout.TotalSeconds;
            throw new OutsideException($"{DescribeRoute(request.Url, tried[^1])}no response within {seconds} s");
        }
    }

    /// <summary>The message of .NET for a refused tunnel quotes the proxy's URL, including its password.</summary>
    private static string ReasonOf(HttpRequestException failure) => failure.GetBaseException() switch
    {
        HttpRequestException { HttpRequestError: HttpRequestError.ProxyTunnelError } refusal =>
            $"the tunnel was refused with status {(int?)refusal.StatusCode}",
        _ => GoNetError.Reason(failure),
    };

    private static void AddHeader(HttpHeaders headers, string name, string value)
    {
        if (value.AsSpan().ContainsAnyExceptInRange(' ', '~'))
        {
            throw new OutsideException($"the value for {name} contains characters that are not printable ASCII");
        }

        if (value.Length > 0)
        {
            headers.TryAddWithoutValidation(name, value);
        }
    }

    /// <summary>Callers name only the address that they know, but a redirect's target or a proxy may be what has failed.</summary>
    private string DescribeRoute(Uri first, Uri last)
    {
        string redirect = OutsideUrl.HaveSameOrigin(first, last) ? string.Empty : $"after a redirect to {OutsideUrl.Origin(last)}: ";
        return redirect + _connector.DescribeRoute(last);
    }

    private HttpClient CreateClient(TimeSpan connectionLifetime) => new(_connector.CreateHandler(connectionLifetime))
    {
        Timeout = Timeout.InfiniteTimeSpan,
        MaxResponseContentBufferSize = _options.ResponseBytesMax,
    };

    /// <summary>Each attempt starts at the request's own URL, because the target of a redirect may be the server that failed.</summary>
    private async Task<OutsideResponse> RetryAsync(OutsideRequest request, List<Uri> tried, CancellationToken cancellationToken)
    {
        long start = _time.GetTimestamp();
        for (int retries = 0; ; retries++)
        {
            TimeSpan pause = _options.Backoff.PauseWithJitter(retries, _options.Jitter);
            try
            {
                OutsideResponse response = await FollowAsync(request, tried, cancellationToken).ConfigureAwait(false);
                pause = response.RetryAfter ?? pause;
                if (!RetryRule.Allows(request, response.StatusCode) || !HasRoom(retries, start, pause))
                {
                    return response;
                }
            }
            catch (HttpRequestException failure)
            {
                if (!RetryRule.Allows(request, failure) || !HasRoom(retries, start, pause))
                {
                    throw;
                }
            }

            await Task.Delay(pause, _time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>A pause that outlasts the timeout would only replace the server's reason with "no response".</summary>
    private bool HasRoom(int retries, long start, TimeSpan pause) =>
        retries < _options.RetriesMax && pause < _options.Timeout - _time.GetElapsedTime(start);

    /// <summary>Makes one attempt, and adds each URL that it requests to <paramref name="tried"/>.</summary>
    private async Task<OutsideResponse> FollowAsync(OutsideRequest request, List<Uri> tried, CancellationToken cancellationToken)
    {
        HttpClient http = request.IsRepeatable ? _pooled : _unpooled;
        Uri url = request.Url;
        for (int followed = 0; ; followed++)
        {
            tried.Add(url);
            using HttpRequestMessage message = CreateMessage(request, url);
            using HttpResponseMessage received = await http.SendAsync(message, cancellationToken).ConfigureAwait(false);
            int status = (int)received.StatusCode;
            if (!RedirectRule.IsRedirect(status)
                || RedirectRule.IsFromSecondStandby(request, status, followed)
                || !Uri.TryCreate(url, received.Headers.Location, out Uri? target))
            {
                return new OutsideResponse(status, await received.Content.ReadAsByteArrayAsync(cancellationToken).ConfigureAwait(false))
                {
                    MediaType = received.Content.Headers.ContentType?.MediaType ?? string.Empty,
                    RetryAfter = RetryRule.PauseOf(received.Headers.RetryAfter, _time.GetUtcNow()),
                };
            }

            string? refusal = _options.UnixSocket.Length > 0
                ? "the address is a Unix socket"
                : RedirectRule.FindRefusal(request, status, url, target, followed);
            if (refusal is not null)
            {
                throw new OutsideException($"status {status}: the redirect to {OutsideUrl.Origin(target)} is not followed: {refusal}");
            }

            url = target;
        }
    }

    private HttpRequestMessage CreateMessage(OutsideRequest request, Uri url)
    {
        var message = new HttpRequestMessage(request.Method, url);
        AddHeader(message.Headers, "User-Agent", _options.UserAgent);
        AddHeader(message.Headers, "Accept", request.Accept);
        foreach ((string name, string value) in request.Headers)
        {
            AddHeader(message.Headers, name, value);
        }

        if (request.Body is { } body)
        {
            message.Content = new ReadOnlyMemoryContent(body.Bytes);
            AddHeader(message.Content.Headers, "Content-Type", body.ContentType);
        }

        return message;
    }
}
