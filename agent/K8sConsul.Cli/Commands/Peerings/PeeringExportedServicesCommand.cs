using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Peerings;

internal sealed class PeeringExportedServicesCommand : NamedPeeringCommand
{
    public PeeringExportedServicesCommand(Terminal terminal)
        : base(terminal)
    {
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul peering exported-services [options]

          Lists the services that are exported to one peer.

              $ consul peering exported-services -name west

        """;

    protected override int Execute(ConsulClient client)
    {
        if (!TrySend(client, PeeringApi.Get(Name, Http.Query), "Error reading peering", out Peering? peering))
        {
            return ExitCode.Failure;
        }

        if (peering is null)
        {
            return Fail($"No peering with name {Name} found.");
        }

        if (WantsJson)
        {
            return PrintJson(peering.StreamStatus.ExportedServices ?? [], ConsulJsonContext.Default.ListString);
        }

        if (peering.StreamStatus.ExportedServices is { Count: > 0 } services)
        {
            Terminal.Print(string.Join('\n', services.Select(PrintableText.Line)));
        }

        return ExitCode.Success;
    }
}
