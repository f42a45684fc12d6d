using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;

namespace K8sConsul.Cli.Commands.Proxy;

internal sealed class ProxyStatusCommand : Command
{
    private const int NotReadyCode = 2;

    private static readonly TimeSpan _intervalMax = TimeSpan.FromHours(1);

    private readonly AdminClient _admin;
    private readonly Flag<TimeSpan> _interval;
    private readonly FormatFlag _format;

    public ProxyStatusCommand(Terminal terminal)
        : base(terminal)
    {
        _admin = new AdminClient(Flags);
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
        catch (Exception failure) when (AdminClient.IsFailure(failure))
        {
            return Fail($"Error reading the status of the proxy at {_admin.Address}: {GoNetError.Reason(failure)}");
        }
    }

    private Task<byte[]> ReadAsync() => _admin.CallAsync(ProxyStatus.Path, since: "2.1");

    private async Task<(string Text, bool IsReady)> ReportAsync()
    {
        byte[] json = await ReadAsync();
        ProxyStatus first = MeshJson.Parse<ProxyStatus>(json);
        if (_format.IsJson)
        {
            return (Encoding.UTF8.GetString(json), first.Ready);
        }

        await Task.Delay(_interval.Value, Terminal.Clock);
        ProxyStatus last = _interval.Value == TimeSpan.Zero ? first : MeshJson.Parse<ProxyStatus>(await ReadAsync());
        return (ProxyStatusText.Format(first, last), last.Ready);
    }
}
