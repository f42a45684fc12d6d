using System.Globalization;
using System.Text;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;

namespace K8sConsul.Server.Catalog;

/// <summary>Builds the free-form <c>Config</c> of a proxy or upstream. Setting an absent value changes nothing.</summary>
internal sealed class ConfigMap()
{
    private readonly SortedDictionary<string, GoJsonValue> _values = new(StringComparer.Ordinal);

    public ConfigMap(IReadOnlyDictionary<string, object?> tree)
        : this() => SetAll(MeshJson.Serialize(tree));

    public ConfigMap Set(string key, string text) => SetValue(key, text.Length > 0 ? GoJsonValue.Of(text) : null);

    public ConfigMap Set(string key, long? number) =>
        SetValue(key, number is { } given ? GoJsonValue.OfNumber(given.ToString(CultureInfo.InvariantCulture)) : null);

    public ConfigMap Set(string key, ConfigMap? inner) => SetValue(key, inner?.ToValue());

    /// <summary>Returns the map as JSON. Keys in the registration's <c>Config</c> override the map's own.</summary>
    public string Under(string registeredJson)
    {
        if (_values.Count == 0)
        {
            return registeredJson;
        }

        if (registeredJson.Length > 0)
        {
            SetAll(Encoding.UTF8.GetBytes(registeredJson));
        }

        return ServiceBody.Compact(ToValue());
    }

    private void SetAll(ReadOnlySpan<byte> json)
    {
        foreach ((string key, GoJsonValue value) in GoJsonParser.Parse(json).Members)
        {
            _values[key] = value;
        }
    }

    private ConfigMap SetValue(string key, GoJsonValue? value)
    {
        if (value is not null)
        {
            _values[key] = value;
        }

        return this;
    }

    private GoJsonValue ToValue() => GoJsonValue.Of(_values.ToList());
}
