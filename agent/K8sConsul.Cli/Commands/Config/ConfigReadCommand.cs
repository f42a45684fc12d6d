using System.Text.Json;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Config;

internal sealed class ConfigReadCommand : ConfigCommand
{
    private readonly Flag<string> _kind;
    private readonly Flag<string> _name;

    public ConfigReadCommand(Terminal terminal)
        : base(terminal)
    {
        _kind = Flags.String("kind", "The entry's kind. Required.");
        _name = Flags.String("name", "The entry's name. Required.");
    }

    protected override string UsageText => """
        Usage: consul config read [options] -kind <config kind> -name <config name>

          Prints a config entry as JSON that "consul config write" accepts.

              $ consul config read -kind service-defaults -name web

        """;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        (string kind, string name) = (Required(_kind), Required(_name));
        JsonElement entry = Send(client, ConfigEntryApi.Read(kind, name, Http.Query), $"Error reading config entry {kind}/{name}");
        return PrintJson(entry, ConsulJsonContext.Default.JsonElement);
    }
}
