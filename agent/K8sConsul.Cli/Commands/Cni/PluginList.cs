using System.Text;
using System.Text.Json;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>A node's <c>.conflist</c>. Edits splice its bytes, so that removing our entry gives the original file. Pure.</summary>
internal sealed class PluginList
{
    /// <summary>Not <c>consul-cni</c>, because the plugin of consul-k8s may be on the same node.</summary>
    public const string OwnType = "k8sconsul-cni";

    private const string OwnEntry = $$$""", {"type": "{{{OwnType}}}", "capabilities": {"{{{PodAnnotation.Capability}}}": true}}""";

    private readonly byte[] _text;

    /// <summary>Each with the offset after its closing brace.</summary>
    private readonly List<(string Type, int End)> _plugins = [];

    /// <exception cref="JsonException">It is no list of plugins, or it begins with ours.</exception>
    public PluginList(byte[] text)
    {
        _text = text;
        var reader = new Utf8JsonReader(text);
        while (reader.Read())
        {
            bool isKey = reader is { CurrentDepth: 1, TokenType: JsonTokenType.PropertyName };
            if (isKey && reader.ValueTextEquals("cniVersion"))
            {
                Version = JsonElement.ParseValue(ref reader).ToString();
            }
            else if (isKey && reader.ValueTextEquals("plugins"))
            {
                ReadPlugins(ref reader);
            }
        }

        if (_plugins is [] or [(OwnType, _), ..])
        {
            throw new JsonException("it has no plugin that ours could follow");
        }
    }

    public string Version { get; } = string.Empty;

    /// <summary>The file names of the other plugins.</summary>
    public IEnumerable<string> OtherTypes => _plugins.Select(static plugin => plugin.Type).Where(static type => type != OwnType);

    /// <summary>Our entry goes last. It stays in its place if another installer has added a plugin after it.</summary>
    public byte[] WithOwnEntry() => _plugins.Exists(static plugin => plugin.Type == OwnType)
        ? _text
        : [.. _text[.._plugins[^1].End], .. Encoding.UTF8.GetBytes(OwnEntry), .. _text[_plugins[^1].End..]];

    public byte[] WithoutOwnEntry()
    {
        byte[] text = _text;
        for (int index = _plugins.Count - 1; index > 0; index--)
        {
            if (_plugins[index].Type == OwnType)
            {
                text = [.. text[.._plugins[index - 1].End], .. text[_plugins[index].End..]];
            }
        }

        return text;
    }

    private void ReadPlugins(ref Utf8JsonReader reader)
    {
        if (_plugins.Count > 0 || !reader.Read() || reader.TokenType != JsonTokenType.StartArray)
        {
            throw new JsonException("\"plugins\" is not one array");
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            var plugin = JsonElement.ParseValue(ref reader);
            if (plugin.ValueKind != JsonValueKind.Object || !plugin.TryGetProperty("type", out JsonElement type))
            {
                throw new JsonException("a plugin has no type");
            }

            _plugins.Add((type.ToString(), (int)reader.BytesConsumed));
        }
    }
}
