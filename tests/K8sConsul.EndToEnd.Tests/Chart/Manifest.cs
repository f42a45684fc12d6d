using System.Globalization;
using System.Text.RegularExpressions;
using YamlDotNet.RepresentationModel;

namespace K8sConsul.Chart.Tests;

/// <summary>An object that the chart makes.</summary>
internal sealed partial class Manifest(YamlNode document)
{
    public string Kind => Text("kind");

    public string Name => Text("metadata.name");

    /// <summary>All objects of a stream, without documents that hold nothing but comments.</summary>
    public static IReadOnlyList<Manifest> Parse(string text)
    {
        var stream = new YamlStream();
        stream.Load(new StringReader(text));
        return [.. stream.Documents.Select(document => document.RootNode).OfType<YamlMappingNode>().Select(root => new Manifest(root))];
    }

    public bool Has(string path) => Find(path) is not null;

    /// <summary>The scalar at a path, as it is written.</summary>
    public string Text(string path) => Find(path) is YamlScalarNode scalar ? scalar.Value! : throw new KeyNotFoundException($"{this} has no scalar at {path}");

    public IReadOnlyList<Manifest> List(string path) =>
        Find(path) is YamlSequenceNode list ? [.. list.Select(item => new Manifest(item))] : throw new KeyNotFoundException($"{this} has no list at {path}");

    public IReadOnlyDictionary<string, string> Texts(string path) =>
        Find(path) is YamlMappingNode map
            ? map.ToDictionary(entry => ((YamlScalarNode)entry.Key).Value!, entry => ((YamlScalarNode)entry.Value).Value!, StringComparer.Ordinal)
            : throw new KeyNotFoundException($"{this} has no map at {path}");

    /// <summary>Each scalar with its path, sorted: equal for equal YAML, whatever its layout and comments.</summary>
    public string[] Flatten() => [.. Flatten(document, "").Order(StringComparer.Ordinal)];

    public override string ToString() => Has("kind") && Has("metadata.name") ? $"{Kind} {Name}" : document.ToString();

    /// <param name="path">As in <c>spec.containers[0].image</c>, <c>spec.containers[name=web].image</c> and <c>metadata.labels["app.kubernetes.io/name"]</c>.</param>
    private YamlNode? Find(string path)
    {
        YamlNode? found = document;
        foreach (Match step in Step().Matches(path))
        {
            string key = step.Groups["key"].Value;
            found = step switch
            {
                _ when step.Groups["value"].Success => (found as YamlSequenceNode)?.FirstOrDefault(item => Child(item, key) is YamlScalarNode name && name.Value == step.Groups["value"].Value),
                _ when step.Groups["index"].Success => (found as YamlSequenceNode)?.ElementAtOrDefault(int.Parse(step.Groups["index"].Value, CultureInfo.InvariantCulture)),
                _ => Child(found, key),
            };
        }

        return found;
    }

    private static IEnumerable<string> Flatten(YamlNode node, string path) => node switch
    {
        YamlMappingNode { Children.Count: > 0 } map => map.SelectMany(entry => Flatten(entry.Value, $"{path}/{entry.Key}")),
        YamlSequenceNode { Children.Count: > 0 } list => list.SelectMany((item, index) => Flatten(item, $"{path}/{index}")),
        _ => [$"{path}: {node}"],
    };

    private static YamlNode? Child(YamlNode? within, string key) =>
        (within as YamlMappingNode)?.FirstOrDefault(entry => ((YamlScalarNode)entry.Key).Value == key).Value;

    [GeneratedRegex("""\["(?<key>[^"]+)"\]|\[(?<key>[^=\]]+)=(?<value>[^\]]+)\]|\[(?<index>[0-9]+)\]|(?<key>[^.\[\]]+)""", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Step();
}
