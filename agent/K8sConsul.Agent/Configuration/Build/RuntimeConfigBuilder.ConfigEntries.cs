using System.Text;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Configuration;

internal sealed partial class RuntimeConfigBuilder
{
    /// <summary>An invalid mesh entry only warns, because earlier releases started with it.</summary>
    private ConfigEntry[] BootstrapEntries()
    {
        var entries = new List<ConfigEntry>();
        foreach ((int position, string json) in _settings.Section("config_entries").Trees("bootstrap").Select(OpaqueJson.Of).Index())
        {
            object? tree = null;
            try
            {
                tree = MeshJson.ParseTree(Encoding.UTF8.GetBytes(json));
                ConfigEntry entry = MeshTree.DecodeEntry(tree, strict: true).Normalize();
                if (entry.Validate() is { } error)
                {
                    throw new MeshFormatException(error);
                }

                entries.Add(entry is ServiceIntentionsEntry intentions ? intentions.WithoutLegacyIds() : entry);
            }
            catch (MeshFormatException failure) when (IsExports(tree) && !entries.Exists(static entry => entry is ExportedServicesEntry))
            {
                throw new ConfigRefusedException("config_entries.bootstrap: " + failure.Message);
            }
            catch (MeshFormatException failure)
            {
                _warnings.AddLoss($"config_entries.bootstrap[{position}] is invalid and is not created: {failure.Message}");
            }
        }

        return [.. entries];

        static bool IsExports(object? tree) => tree is IReadOnlyDictionary<string, object?> fields && fields.Any(
            static pair => pair.Key.Equals("kind", StringComparison.OrdinalIgnoreCase) && pair.Value is ConfigEntryKinds.ExportedServices);
    }
}
