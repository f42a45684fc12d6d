using System.Text.Json;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Config;

internal sealed class ConfigListCommand : ConfigCommand
{
    private readonly Flag<string> _kind;
    private readonly Flag<string> _filter;

    public ConfigListCommand(Terminal terminal)
        : base(terminal)
    {
        string kinds = string.Join(", ", ConfigEntryKinds.Names.Where(ConfigEntryKinds.IsSupported).Order(StringComparer.Ordinal));
        _kind = Flags.String("kind", $"The kind to list. One of: {kinds}.");
        _filter = Flags.String("filter", "A filter expression that the entries must satisfy.");
        AddFormatFlag();
    }

    protected override string UsageText => """
        Usage: consul config list [options]

          Prints all config entries as KIND/NAME, or the names of those of one kind.

              $ consul config list
              $ consul config list -kind service-router

        """;

    protected override int Execute(ConsulClient client, IReadOnlyList<string> arguments)
    {
        string kind = _kind.Value;
        string failed = kind.Length > 0 ? $"Error listing config entries for kind {GoText.Quote(kind)}" : "Error listing config entries";
        QueryOptions query = Http.Query with { Filter = _filter.Value };
        List<JsonElement> entries = Attempt(failed, () => Read(client, ConfigEntryApi.List(kind, query)));
        return WantsJson
            ? PrintJson(entries, ConsulJsonContext.Default.ListJsonElement)
            : Print(Attempt(failed, () => entries.ConvertAll(NameOf)));
    }

    private string NameOf(JsonElement json)
    {
        ConfigEntry entry = MeshTree.DecodeEntry(MeshJson.ToTree(json), strict: false);
        return _kind.Value.Length > 0 ? entry.Name : $"{entry.Kind}/{entry.Name}";
    }
}
