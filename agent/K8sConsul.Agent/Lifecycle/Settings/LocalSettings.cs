using System.Collections.Immutable;
using K8sConsul.Agent.Checks;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Local;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Lifecycle.Settings;

/// <summary>What the configuration means for the agent's own services and checks.</summary>
internal static class LocalSettings
{
    public static LocalStateOptions State(RuntimeConfig config) =>
        new(config.Identity.NodeName, config.Checks.UpdateInterval, config.Checks.DiscardOutput);

    public static RegistryOptions Registry(RuntimeConfig config) => new()
    {
        EnableScriptChecks = config.Checks.EnableRemoteScripts,
        EnableLocalScriptChecks = config.Checks.EnableLocalScripts,
        DeregisterIntervalMin = config.Timing.CheckDeregisterIntervalMin,
        CheckOutputBytesMax = config.Checks.OutputBytesMax,
        FindPathMistake = ExactPaths.FindMistake,
        SidecarPorts = new PortRange(config.Ports.SidecarMin, config.Ports.SidecarMax),
        ExposePorts = new PortRange(config.Ports.ExposeMin, config.Ports.ExposeMax),
    };

    public static CheckSchedulerOptions Checks(RuntimeConfig config) => new() { OutputMaxSize = config.Checks.OutputBytesMax };

    /// <summary>The node's row in the catalog.</summary>
    public static NodeInfo Node(RuntimeConfig config, string nodeId) => new()
    {
        Id = nodeId,
        Name = config.Identity.NodeName,
        Address = config.Addresses.AdvertiseLan.ToString(),
        TaggedAddresses = config.Addresses.Tagged.ToImmutableSortedDictionary(StringComparer.Ordinal),
        Locality = new LocalityRecord { Region = config.Identity.Region, Zone = config.Identity.Zone },
        Meta = NodeMeta(config),
    };

    /// <summary>The configured metadata, and the keys that Consul reserves.</summary>
    public static ImmutableSortedDictionary<string, string> NodeMeta(RuntimeConfig config) => config.Identity.NodeMeta
        .ToImmutableSortedDictionary(StringComparer.Ordinal)
        .SetItem("consul-network-segment", string.Empty)
        .SetItem("consul-version", ProductVersion.Compatible);
}
