using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Catalog;

internal sealed class CatalogDatacentersCommand : ClientCommand
{
    public CatalogDatacentersCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul catalog datacenters [options]

          Lists the datacenters that the agent's servers know, nearest first.

              $ consul catalog datacenters

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        using ConsulClient? client = TryConnect();
        if (client is null || !TrySend(client, CatalogApi.Datacenters(), "Error listing datacenters", out List<string> names))
        {
            return ExitCode.Failure;
        }

        if (WantsJson)
        {
            return PrintJson(names, ConsulJsonContext.Default.ListString);
        }

        foreach (string name in names)
        {
            Terminal.PrintLine(name);
        }

        return ExitCode.Success;
    }
}
