using K8sConsul.Mesh;
using K8sConsul.Server.Catalog;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Proxies;

/// <summary>All that an implicit upstream takes from its caller. Equal profiles give the same bytes for a destination.</summary>
/// <param name="CallerSettings">What the caller's side of the central configuration gives an upstream. Null if that is not merged.</param>
internal sealed record CallerProfile(UpstreamCompiler Compiler, FormatVersion Format, (string ConfigJson, string Gateway)? CallerSettings)
{
    /// <summary>No entry has the empty name, so this caller adds no settings.</summary>
    private static readonly ServiceRecord _noCaller = ServiceRecord.Empty with { Kind = ServiceKinds.Sidecar, Proxy = ProxyRecord.Empty };

    /// <param name="caller">As it was registered.</param>
    /// <param name="defaults">Of the caller's service.</param>
    /// <param name="destination">Selects one of the <see cref="UpstreamConfiguration.Overrides"/>. Empty for all others.</param>
    public static (string ConfigJson, string Gateway) SettingsOf(ServiceRecord caller, ServiceDefaultsEntry? defaults, string destination)
    {
        // The protocol belongs to the service as a destination, also when it calls itself.
        var own = new ConfigEntrySet(defaults is null ? [] : [defaults with { Protocol = string.Empty }]);
        UpstreamRecord merged = new CentralConfig(own).Merge(caller, FeedRecords.ImplicitUpstream(destination));
        return (merged.ConfigJson, merged.MeshGateway.Mode);
    }

    /// <param name="defaults">The <see cref="ProxyInput.Defaults"/> of the directory that has <paramref name="destination"/>.</param>
    public byte[] Encode(ProxyInput destination, ProxyInput defaults)
    {
        var entries = new ConfigEntrySet(defaults.Entries.Concat(destination.Entries));
        UpstreamRecord upstream = FeedRecords.ImplicitUpstream(destination.Service);
        if (CallerSettings is { } settings)
        {
            upstream = upstream with { ConfigJson = settings.ConfigJson, MeshGateway = new() { Mode = settings.Gateway } };
            upstream = new CentralConfig(entries).Merge(_noCaller, upstream);
        }

        return MeshJson.Serialize(Compiler.Compile(FeedRecords.Of(upstream), destination, entries));
    }
}
