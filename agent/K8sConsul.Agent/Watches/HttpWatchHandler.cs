using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using K8sConsul.Agent.Checks;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Outside;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Watches;

/// <summary>Sends the answer to an HTTP server, with its index in the header X-Consul-Index. The end of what the server says goes to the log.</summary>
/// <param name="proxies">Null for .NET's reading of the environment. Unlike Go's, it includes <c>ALL_PROXY</c>.</param>
internal sealed partial class HttpWatchHandler(HttpHandlerSettings settings, TimeProvider time, ILogger logger, IWebProxy? proxies = null)
    : IWatchHandler
{
    private const int OutputBytesMax = 4 * 1024;

    private string ShownUrl =>
        Passwords.Hide(settings.Url.GetLeftPart(UriPartial.Authority)) + Passwords.HideInQuery(settings.Url.PathAndQuery);

    public async Task<bool> TellAsync(ulong index, ReadOnlyMemory<byte> json, CancellationToken stop)
    {
        if (GoHttp.FindHeadersProblem(settings.Headers) is { } problem)
        {
            LogFailed(ShownUrl, problem);
            return false;
        }

        using var limit = new Deadline(settings.Timeout, time, stop);
        using var handler = new SocketsHttpHandler { UseCookies = false, ActivityHeadersPropagator = null };
        handler.ConnectCallback = Dialer.ConnectHttpAsync;
        handler.Proxy = new PasswordlessProxy(proxies ?? HttpClient.DefaultProxy);
        handler.SslOptions = settings.SkipsTlsVerification
            ? TrustedAuthorities.UnverifiedClientOptions()
            : TrustedAuthorities.SystemRoots.ClientOptions();

        using var sender = new HttpMessageInvoker(handler);
        using HttpRequestMessage request = Request(index, json);
        try
        {
            using HttpResponseMessage answer = await sender.SendAsync(request, limit.Token).ConfigureAwait(false);
            var tail = new TailBuffer(OutputBytesMax);
            await tail.FillAsync(await answer.Content.ReadAsStreamAsync(limit.Token).ConfigureAwait(false), limit.Token).ConfigureAwait(false);
            if (answer.IsSuccessStatusCode)
            {
                LogOutput(ShownUrl, tail.Describe());
            }
            else
            {
                LogRefused(ShownUrl, string.Create(CultureInfo.InvariantCulture, $"{(int)answer.StatusCode} {answer.ReasonPhrase}"), tail.Describe());
            }

            return answer.IsSuccessStatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            LogFailed(ShownUrl, GoNetError.Reason(failure));
            return false;
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            LogFailed(ShownUrl, "context deadline exceeded");
            return false;
        }
    }

    private HttpRequestMessage Request(ulong index, ReadOnlyMemory<byte> json)
    {
        var content = new ReadOnlyMemoryContent(json);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        var request = new HttpRequestMessage(settings.Method, settings.Url) { Content = content };
        request.Headers.Add("X-Consul-Index", index.ToString(CultureInfo.InvariantCulture));
        foreach ((string name, IReadOnlyList<string> values) in settings.Headers.Where(static header => !GoHttp.IsFraming(header.Key)))
        {
            // .NET keeps the headers of the body apart, and refuses them among the others.
            if (!request.Headers.TryAddWithoutValidation(name, values))
            {
                content.Headers.Remove(name);
                content.Headers.TryAddWithoutValidation(name, values);
            }
        }

        if (!request.Headers.NonValidated.Contains("User-Agent"))
        {
            request.Headers.Add("User-Agent", OutsideOptions.DefaultUserAgent);
        }

        return request;
    }

    [LoggerMessage(LogEvents.WatchCallFailed, LogLevel.Error, "Failed to invoke http watch handler: watch={Url} error=\"{Error}\"")]
    private partial void LogFailed(string url, string error);

    [LoggerMessage(
        LogEvents.WatchCallRefused,
        LogLevel.Error,
        "http watch handler failed with output: watch={Url} status=\"{Status}\" output=\"{Output}\"")]
    private partial void LogRefused(string url, string status, string output);

    [LoggerMessage(6404, LogLevel.Trace, "http watch handler output: watch={Url} output=\"{Output}\"")]
    private partial void LogOutput(string url, string output);
}
