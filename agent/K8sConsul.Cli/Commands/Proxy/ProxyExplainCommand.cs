using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Go;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Admin;

namespace K8sConsul.Cli.Commands.Proxy;

internal sealed class ProxyExplainCommand : Command
{
    private const int RefusedCode = 2;

    private readonly AdminClient _admin;
    private readonly Flag<string> _method;
    private readonly ListFlag<string> _headers;
    private readonly Flag<string> _client;
    private readonly FormatFlag _format;

    public ProxyExplainCommand(Terminal terminal)
        : base(terminal)
    {
        // A guard may have to fetch keys or to ask a service.
        _admin = new AdminClient(Flags) { Timeout = TimeSpan.FromMinutes(2) };
        _method = Flags.String("method", "The method of the request.", "GET");
        _headers = Flags.Strings("header", "A header of the request, as \"Name: value\". The flag can be repeated.");
        _client = Flags.String("client", "The IP address from which the request comes.", "127.0.0.1");
        _format = new FormatFlag(Flags);
    }

    protected override string UsageText => """
        Usage: consul connect proxy explain [options] URL

          Asks an API gateway on this machine or in this pod what it would do with a
          request: which rule takes it, what each guard says, and where it goes. The
          request is not forwarded. The gateway must have been started with -admin-addr.

          The exit code is 0 if the gateway would forward or redirect the request, 2 if
          it would refuse it, and 1 on an error.

              $ consul connect proxy explain -admin-addr 127.0.0.1:19000 \
                  -client 10.1.2.3 http://shop.example:8080/orders/17

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments is not [var url])
        {
            return Fail($"Expected one URL, got {arguments.Count} arguments");
        }

        if (_format.Mistake is { } mistake)
        {
            return Fail(mistake);
        }

        try
        {
            var request = new ExplainRequest { Method = _method.Value, Url = url, Headers = _headers.Values, Client = _client.Value };
            byte[] json = _admin.CallAsync(ExplainRequest.Path, since: "2.5", MeshJson.Serialize(request)).GetAwaiter().GetResult();
            Explanation explanation = MeshJson.Parse<Explanation>(json);
            Terminal.Print(_format.IsJson ? Encoding.UTF8.GetString(json) : ExplanationText.Format(explanation), _format.IsJson);
            return ExplanationText.IsRefused(explanation) ? RefusedCode : ExitCode.Success;
        }
        catch (Exception failure) when (AdminClient.IsFailure(failure))
        {
            return Fail($"Error asking the gateway at {_admin.Address}: {GoNetError.Reason(failure)}");
        }
    }
}
