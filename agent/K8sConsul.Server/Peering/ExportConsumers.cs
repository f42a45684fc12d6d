using K8sConsul.Clustering.Members;
using K8sConsul.Mesh;

namespace K8sConsul.Server.Peering;

/// <summary>
/// The peers to which each service is exported. It agrees with <see cref="PeerGrants"/>, but reads the entry once instead of once for each
/// peer. Immutable.
/// </summary>
internal sealed class ExportConsumers
{
    private const string Wildcard = "*";

    private readonly Dictionary<string, HashSet<string>> _peersByName = new(StringComparer.Ordinal);

    public ExportConsumers(ExportedServicesEntry? exports)
    {
        // The names of peers ignore case. The first spelling is the one that is shown.
        var spellings = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (ServiceExport export in exports?.Services ?? [])
        {
            foreach (string peer in export.Consumers.Select(static consumer => consumer.Peer).Where(static peer => peer.Length > 0))
            {
                if (!_peersByName.TryGetValue(export.Name, out HashSet<string>? peers))
                {
                    _peersByName[export.Name] = peers = new HashSet<string>(StringComparer.Ordinal);
                }

                spellings.Add(peer);
                peers.Add(spellings.TryGetValue(peer, out string? first) ? first : peer);
            }
        }
    }

    public bool IsExported(string service) => Named(service).Count > 0 || ByWildcard(service).Count > 0;

    /// <summary>The names of the peers, sorted.</summary>
    public IReadOnlyList<string> PeersOf(string service) =>
        [.. Named(service).Union(ByWildcard(service), StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    private IReadOnlyCollection<string> Named(string service) =>
        _peersByName.TryGetValue(service, out HashSet<string>? peers) ? peers : Array.Empty<string>();

    private IReadOnlyCollection<string> ByWildcard(string service) => service == MemberRecords.ConsulServiceId ? [] : Named(Wildcard);
}
