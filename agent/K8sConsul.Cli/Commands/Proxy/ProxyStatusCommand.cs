using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Cli.Commands.Proxy;

internal sealed class ProxyStatusCommand : Command
{
    private const int NotReadyCode = 2;
    private const int ResponseBytesMax = 64 * 1024 * 1024;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _intervalMax = TimeSpan.FromHours(1);

    private readonly Flag<string> _address;
    private readonly Flag<TimeSpan> _interval;
    private readonly FormatFlag _format;

    public ProxyStatusCommand(Terminal terminal)
        : base(terminal)
    {
        _address = Flags.String("admin-addr", "The proxy's -admin-addr. The default is that of an injected sidecar.", "127.0.0.1:20600");
        _interval = Flags.Duration(
            "interval", "How long to measure traffic. With 0s, the figures are since the start.", TimeSpan.FromSeconds(1));
        _format = new FormatFlag(Flags);
    }

    protected override string UsageText => """
        Usage: consul connect proxy status [options]

          Shows the current state of a proxy on this machine or in this pod: its
          certificate, listeners, intentions, routes and instances, and the rate,
          success rate and latency of its requests. The proxy must have been started
          with -admin-addr.

          The exit code is 0 if the proxy is ready, 2 if it is not, and 1 on an error.

              $ consul connect proxy status -admin-addr 127.0.0.1:19000

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 0)
        {
            return Fail($"Too many arguments (expected 0, got {arguments.Count})");
        }

        if (_format.Mistake is { } mistake)
        {
            return Fail(mistake);
        }

        if (_interval.Value < TimeSpan.Zero || _interval.Value > _intervalMax)
        {
            return Fail("-interval must be between 0s and 1h");
        }

        try
        {
            (string text, bool isReady) = ReportAsync().GetAwaiter().GetResult();
            Terminal.Print(text, _format.IsJson);
            return isReady ? ExitCode.Success : NotReadyCode;
        }
        catch (Exception failure) when (failure
            is HttpRequestException or OperationCanceledException or FormatException or MeshFormatException or CommandFailedException)
        {
            return Fail($"Error reading the status of the proxy at {_address.Value}: {GoNetError.Reason(failure)}");
        }
    }

    private static async Task<byte[]> ReadAsync(HttpClient client, Uri url)
    {
        using HttpResponseMessage response = await client.GetAsync(url);
        byte[] body = await response.Content.ReadAsByteArrayAsync();
        return (int)response.StatusCode switch
        {
            200 => body,
            403 => throw new CommandFailedException(Encoding.UTF8.GetString(body).Trim()),
            404 => throw new CommandFailedException("this is no admin port, or the proxy is older than 2.1"),
            var status => throw new CommandFailedException($"unexpected response code {status}"),
        };
    }

    private async Task<(string Text, bool IsReady)> ReportAsync()
    {
        // The flag takes the proxy's own value, in which these hosts stand for all addresses.
        (string host, int port) = EndPoints.Split(_address.Value);
        Uri url = new UriBuilder(Uri.UriSchemeHttp, host is "" or "0.0.0.0" or "::" ? "127.0.0.1" : host, port, ProxyStatus.Path).Uri;
        var handler = new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false, ConnectCallback = Dialer.ConnectHttpAsync };
        using var client = new HttpClient(handler)
        {
            Timeout = _timeout,
            MaxResponseContentBufferSize = ResponseBytesMax,
        };
        byte[] json = await ReadAsync(client, url);
        ProxyStatus first = MeshJson.Parse<ProxyStatus>(json);
        if (_format.IsJson)
        {
            return (Encoding.UTF8.GetString(json), first.Ready);
        }

        await Task.Delay(_interval.Value, Terminal.Clock);
        ProxyStatus last = _interval.Value == TimeSpan.Zero ? first : MeshJson.Parse<ProxyStatus>(await ReadAsync(client, url));
        return (ProxyStatusText.Format(first, last), last.Ready);
    }
}
