using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>Calls the admin port of a proxy on this machine or in this pod.</summary>
internal sealed class AdminClient(FlagSet flags)
{
    private const int ResponseBytesMax = 64 * 1024 * 1024;

    private readonly Flag<string> _address =
        flags.String("admin-addr", "The proxy's -admin-addr. The default is that of an injected sidecar.", "127.0.0.1:20600");

    public string Address => _address.Value;

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Whether a call, or the parsing of its response, may end with this exception.</summary>
    public static bool IsFailure(Exception failure) =>
        failure is HttpRequestException or OperationCanceledException or FormatException or MeshFormatException or CommandFailedException;

    /// <param name="since">The first release that has the path.</param>
    /// <param name="body">Makes it a POST.</param>
    public async Task<byte[]> CallAsync(string path, string since, byte[]? body = null)
    {
        Uri url = UrlOf(path);
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, ConnectCallback = Dialer.ConnectHttpAsync };
        using var client = new HttpClient(handler) { Timeout = Timeout, MaxResponseContentBufferSize = ResponseBytesMax };
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, url)
        {
            Content = body is null ? null : new ByteArrayContent(body),
        };
        using HttpResponseMessage response = await client.SendAsync(request);
        byte[] content = await response.Content.ReadAsByteArrayAsync();
        return (int)response.StatusCode switch
        {
            200 => content,
            400 or 403 => throw new CommandFailedException(Encoding.UTF8.GetString(content).Trim()),
            404 => throw new CommandFailedException($"this is no admin port, or the proxy is older than {since}"),
            var status => throw new CommandFailedException($"unexpected response code {status}"),
        };
    }

    private Uri UrlOf(string path)
    {
        // The flag takes the proxy's own value, in which these hosts stand for all addresses.
        (string given, int port) = EndPoints.Split(Address);
        string host = given is "" or "0.0.0.0" or "::" ? "127.0.0.1" : given;
        return Uri.CheckHostName(host) is UriHostNameType.Unknown
            ? throw new FormatException($"\"{host}\" is not a host name or an IP address")
            : new UriBuilder(Uri.UriSchemeHttp, host, port, path).Uri;
    }
}
