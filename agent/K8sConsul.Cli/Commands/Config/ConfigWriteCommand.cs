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
        if (!Send(client, ConfigEntryApi.Set(json, CasIndex(_cas, _index)), "Error writing config entry " + key))
        {
            return Fail("Config entry not updated: " + key);
        }

        Print("Config entry written: " + key);
        if (entry is ServiceIntentionsEntry intentions && OpenPermissions.Find(intentions, hasWildcardDeny: true).Any())
        {
            WarnOfOpenPaths(client, intentions);
        }

        return ExitCode.Success;
    }

    /// <summary>The entry is already written, so a failure is only a warning too.</summary>
    private void WarnOfOpenPaths(ConsulClient client, ServiceIntentionsEntry entry)
    {
        try
        {
            if (client.Send(IntentionApi.DefaultAllow(entry.Name, entry.Name)).Value != true)
            {
                return;
            }

            bool hasWildcardDeny = client.Send(IntentionApi.Match("destination", entry.Name)).Value
                .Select(static json => MeshTree.Decode<Intention>(MeshJson.ToTree(json)))
                .Any(static intention => intention is { SourceName: MeshNames.Wildcard, Action: Intention.Deny });
            foreach (Intention open in OpenPermissions.Find(entry, hasWildcardDeny))
            {
                Terminal.Error(
                    $"Warning: {open.SourceName} => {open.DestinationName} leaves other paths open. A request that matches no permission "
                    + $"gets the default, which is allow{(hasWildcardDeny ? ", and not the wildcard deny" : string.Empty)}.");
                Terminal.Error("To close them, end the permissions with { action = \"deny\" http { path_prefix = \"/\" } }.");
            }
        }
        catch (Exception failure) when (failure is ConsulException or MeshFormatException)
        {
            Terminal.Error($"Warning: cannot check whether the permissions leave other paths open: {failure.Message}");
        }
    }
}
