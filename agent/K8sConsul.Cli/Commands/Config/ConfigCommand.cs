using K8sConsul.Cli.GoFlags;
using K8sConsul.Hcl;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Config;

internal abstract class ConfigCommand(Terminal terminal) : MeshCommand(terminal, ClientFlagSets.Server | ClientFlagSets.Namespace)
{
    protected static string Required(Flag<string> flag)
    {
        Require(flag.Value.Length > 0, $"Must specify the -{flag.Name} parameter");
        return flag.Value;
    }

    protected static ulong? CasIndex(Flag<bool> cas, Flag<ulong> index)
    {
        Require(cas.Value || index.Value == 0, "Cannot specify -modify-index without -cas");
        return cas.Value ? index.Value : null;
    }

    /// <summary>Reads an entry in HCL or JSON.</summary>
    /// <returns>The entry, and JSON with only the file's own keys, since an older server refuses fields that it does not know.</returns>
    protected (ConfigEntry Entry, byte[] Json) LoadEntry(string path) => Attempt("Failed to decode config entry input", () =>
    {
        byte[] source = Load(path);
        ParseOutcome parsed = JsonParser.Parse(source) is { Root: not null } strict ? strict : HclParser.Parse(source);
        byte[] json = MeshJson.Serialize(ToTree(parsed.Root ?? throw new MeshFormatException(parsed.Error)));
        return (MeshJson.ParseEntry(json), json);
    });

    private static object? ToTree(ConfigValue value) => value switch
    {
        ConfigObject map => map.Keys.ToDictionary(static key => key, key => ToTree(map[key]), StringComparer.Ordinal),
        ConfigList { IsBlocks: true, Items: [var block] } => ToTree(block),
        ConfigList list => list.Items.Select(ToTree).ToArray(),
        ConfigText text => text.Value,
        ConfigFlag flag => flag.Value,
        ConfigInteger number => number.Value,
        ConfigReal number => double.IsFinite(number.Value) ? number.Value : throw new MeshFormatException("a number is out of range"),
        _ => null,
    };
}
