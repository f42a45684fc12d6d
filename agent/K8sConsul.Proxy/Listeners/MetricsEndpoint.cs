using System.Net;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Listeners;

/// <summary>Serves the proxy's metrics, followed by those of the application if it has a URL for them.</summary>
internal static class MetricsEndpoint
{
    public const string DefaultPath = "/metrics";

    private const int MergedBytesMax = 16 * 1024 * 1024;

    private static readonly TimeSpan _mergeTimeout = TimeSpan.FromSeconds(5);

    public static StatusHandler Create(ProxyRuntime runtime, string path = DefaultPath, Uri? application = null) => new(
        async (request, _, cancellationToken) =>
        {
            if (request.Path != path)
            {
                return StatusResponse.NotFound;
            }

            byte[] merged = application is null ? [] : await ScrapeAsync(runtime, application, cancellationToken);
            using var body = new MemoryStream();
            await runtime.Metrics.WriteAsync(body, cancellationToken);
            byte[] text = [.. runtime.StatsTags.AddTo(body.GetBuffer().AsSpan(0, (int)body.Length)), .. merged];
            return new StatusResponse(HttpStatusCode.OK, text);
        },
        runtime.Time)
    {
        ServesMetrics = true,
    };

    private static async Task<byte[]> ScrapeAsync(ProxyRuntime runtime, Uri application, CancellationToken cancellationToken)
    {
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, ConnectCallback = Dialer.ConnectHttpAsync };
        using var client = new HttpClient(handler);
        (client.Timeout, client.MaxResponseContentBufferSize) = (_mergeTimeout, MergedBytesMax);
        client.DefaultRequestHeaders.Add("Accept", "text/plain; version=0.0.4");
        try
        {
            byte[] text = await ReadAsync(client, application, cancellationToken);
            runtime.Metrics.MergeUp.Set(1);
            return text is [] or [.., (byte)'\n'] ? text : [.. text, (byte)'\n'];
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            runtime.Metrics.MergeUp.Set(0);
            runtime.Logger.MergeFailed($"{application.Authority}: {GoNetError.Reason(failure)}");
            return [];
        }
    }

    /// <summary>Follows only a redirect that adds or removes a final slash. Another could publish any page of the application.</summary>
    private static async Task<byte[]> ReadAsync(HttpClient client, Uri application, CancellationToken cancellationToken)
    {
        using HttpResponseMessage response = await client.GetAsync(application, cancellationToken);
        if ((int)response.StatusCode is >= 300 and < 400 && response.Headers.Location is { } location
            && Uri.TryCreate(application, location, out Uri? target) && PageOf(target) == PageOf(application))
        {
            return await client.GetByteArrayAsync(new Uri(target.GetLeftPart(UriPartial.Path) + application.Query), cancellationToken);
        }

        return await response.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(cancellationToken);

        static string PageOf(Uri url) => url.GetLeftPart(UriPartial.Path).TrimEnd('/');
    }
}
