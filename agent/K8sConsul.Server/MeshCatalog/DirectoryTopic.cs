using K8sConsul.Mesh;
using K8sConsul.Server.ConfigEntries;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Server.MeshCatalog;

/// <summary>All destinations of the mesh, the same for every caller. The subject is the number of the reader's format version.</summary>
/// <remarks>
/// It also has the <c>proxy-defaults</c>, so that every chain is compiled from one version of the state. A mix of two versions may not
/// compile, and a proxy passes the calls to an outside destination without a chain through.
/// </remarks>
internal sealed class DirectoryTopic(UpstreamInputs upstreams, EntryDowngrader downgrader) : MeshTopic("mesh-directory")
{
    protected override (ulong Index, IReadOnlyList<ProxyInput> Records) Read(StateSnapshot state, string subject, WatchSet watches)
    {
        ProxyInput[] destinations = upstreams.Directory(state, watches);
        ConfigEntry[] global = state.ConfigEntryView(watches).ProxyDefaults() is { } entry ? [entry] : [];
        ProxyInput[] records = [new(ProxyInput.Defaults, Service: string.Empty, global), .. destinations];
        FormatVersion format = FormatVersions.Negotiate(subject);
        return (state.MeshIndex(), Array.ConvertAll(records, record => record.For(format, downgrader)));
    }
}
