using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Config;

internal sealed class ConfigWriteCommand : ConfigCommand
{
    private readonly Flag<bool> _cas;
    private readonly Flag<ulong> _index;

    public ConfigWriteCommand(Terminal terminal)
        : base(terminal)
    {
        _cas = Flags.Bool("cas", "Write only if the entry is still at -modify-index.");
        _index = Flags.Uint("modify-index", "The ModifyIndex that -cas expects. With 0, the entry must not exist yet.");
    }

    protected override string UsageText => """
        Usage: consul config write [options] <configuration>

          Creates a config entry, or replaces it as a whole. The argument is a file in
          HCL or JSON, or "-" for the standard input.

              $ consul config write web-defaults.hcl

        """;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        Require(arguments.Count == 1, "Must provide exactly one positional argument to specify the config entry to write");
        (ConfigEntry entry, byte[] json) = LoadEntry(arguments[0]);
        string key = $"{entry.Kind}/{entry.Name}";
        return Send(client, ConfigEntryApi.Set(json, CasIndex(_cas, _index)), "Error writing config entry " + key)
            ? Print("Config entry written: " + key)
            : Fail("Config entry not updated: " + key);
    }
}
