using K8sConsul.Cli.Commands.Operator;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Cli.Commands.ConnectCa;

internal sealed class CaSetConfigCommand : OperatorCommand
{
    private readonly Flag<string> _file;
    private readonly Flag<bool> _force;

    public CaSetConfigCommand(Terminal terminal)
        : base(terminal)
    {
        _file = Flags.String("config-file", "A JSON file with Provider and Config.");
        _force = Flags.Bool(
            "force-without-cross-signing",
            "Rotate even if the present root cannot sign the new one. Connections may fail until all proxies have the new root.");
    }

    protected override ArgumentUse ArgumentUse => ArgumentUse.Ignored;

    protected override string UsageText => """
        Usage: consul connect ca set-config [options]

          Replaces the configuration of the CA. Another key, key type or root
          certificate starts a rotation of the root.

              $ consul connect ca set-config -config-file=ca.json

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (_file.Value.Length == 0)
        {
            return Fail("The -config-file flag is required");
        }

        if (GoFile.TryReadAll(_file.Value, CertificateFiles.BytesMax, out string error) is not { } json)
        {
            return Fail("Error reading config file: " + error);
        }

        try
        {
            // The last of two equal names wins, so the flag overrides the file.
            if (GoJsonParser.ParseDocument(json).Members.Count > 0 && _force.Value)
            {
                json = [.. json.AsSpan(0, Array.LastIndexOf(json, (byte)'}')), .. ",\"ForceWithoutCrossSigning\":true}"u8];
            }
        }
        catch (GoJsonException failure)
        {
            return Fail("Error parsing config file: " + failure.Message);
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, ConnectApi.SetCaConfiguration(json), "Error setting CA configuration", out _))
        {
            return ExitCode.Failure;
        }

        Terminal.Print("Configuration updated!");
        return ExitCode.Success;
    }
}
