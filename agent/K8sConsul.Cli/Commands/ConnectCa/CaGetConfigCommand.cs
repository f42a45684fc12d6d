using System.Text;
using System.Text.Json;
using K8sConsul.Cli.Commands.Operator;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Cli.Commands.ConnectCa;

internal sealed class CaGetConfigCommand(Terminal terminal) : OperatorCommand(terminal)
{
    private const string Failed = "Error querying CA configuration";

    protected override string UsageText => """
        Usage: consul connect ca get-config [options]

          Prints the configuration of the CA as JSON. A private key is shown as
          "hidden", which set-config reads as the stored key.

              $ consul connect ca get-config > ca.json

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, ConnectApi.CaConfiguration(Http.Query), Failed, out byte[] json))
        {
            return ExitCode.Failure;
        }

        try
        {
            using var text = new PooledBuffer();
            GoJsonText.Copy(json, new GoJsonWriter(text, pretty: true, indent: "\t"));
            Terminal.PrintExact(Encoding.UTF8.GetString(text.Memory.Span));
            return ExitCode.Success;
        }
        catch (JsonException failure)
        {
            return Fail($"{Failed}: {failure.Message}");
        }
    }
}
