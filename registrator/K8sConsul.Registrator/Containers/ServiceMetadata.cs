using System.Globalization;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Registrator.Containers;

/// <summary>The SERVICE_* settings that hold for one port of a container: names in small letters, without the prefix and the port.</summary>
internal sealed class ServiceMetadata
{
    private const string Prefix = "SERVICE_";

    private readonly SortedDictionary<string, string> _values = new(StringComparer.Ordinal);

    // A name that was set for the port itself; a general setting that comes later does not change it.
    private readonly HashSet<string> _ofPort = new(StringComparer.Ordinal);

    /// <summary>Reads the environment, then the labels: the later of two equals wins, and the port's own wins over the general one.</summary>
    public static ServiceMetadata Read(Container container, int port)
    {
        var metadata = new ServiceMetadata();
        foreach (string variable in container.Environment)
        {
            int equals = variable.IndexOf('=', StringComparison.Ordinal);
            if (equals >= 0 && !SecretVariables.Matches(variable[..equals]))
            {
                metadata.Take(variable[..equals], variable[(equals + 1)..], port);
            }
        }

        foreach ((string name, string value) in container.Labels.OrderBy(label => label.Key, StringComparer.Ordinal))
        {
            metadata.Take(name, value, port);
        }

        return metadata;
    }

    /// <summary>Empty when it is not set.</summary>
    public string this[string name] => _values.GetValueOrDefault(name) ?? string.Empty;

    public bool IsOfPort(string name) => _ofPort.Contains(name);

    /// <summary>What is sent to Consul as metadata: all but what has a place of its own in a registration.</summary>
    public IEnumerable<KeyValuePair<string, string>> Attributes => _values.Where(pair => pair.Key is not ("id" or "name" or "tags"));

    private void Take(string name, string value, int port)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal))
        {
            return;
        }

        string key = name[Prefix.Length..].ToLowerInvariant();
        int underscore = key.IndexOf('_', StringComparison.Ordinal);
        if (underscore > 0 && int.TryParse(key.AsSpan(0, underscore), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _))
        {
            if (key[..underscore] == port.ToString(CultureInfo.InvariantCulture))
            {
                _values[key[(underscore + 1)..]] = value;
                _ofPort.Add(key[(underscore + 1)..]);
            }
        }
        else if (!_ofPort.Contains(key))
        {
            _values[key] = value;
        }
    }
}
