using K8sConsul.Gossip;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Choice;

/// <summary>
/// The clusters that cannot be the rebuilt form of an agent's own. Those that it has seen beside its own since its start are barred. The
/// others it may use provisionally.
/// </summary>
internal sealed class OtherClusters(IEnumerable<ClusterId> stored)
{
    /// <summary>The oldest first.</summary>
    private readonly List<Entry> _entries = [.. stored.Distinct().TakeLast(ClusterMemory.BesideMax).Select(static id => new Entry(id))];

    public IEnumerable<ClusterId> Ids => _entries.Select(static entry => entry.Id);

    /// <summary>Also true for the servers that a recovery of <paramref name="own"/> gave up.</summary>
    public bool Contains(ClusterId id, ClusterId? own) => own?.Succeeds(id) == true || _entries.Exists(entry => entry.Covers(id, own));

    public bool IsBarred(ClusterId id, ClusterId? own) => _entries.Exists(entry => entry.IsBarred && entry.Covers(id, own));

    public void Add(ClusterId id) => Put(new Entry(id));

    /// <param name="witness">The server of the own cluster that had a leader meanwhile, if that is the reason.</param>
    public void Bar(ClusterId id, MemberAddress? witness = null) => Put(new Entry(id, IsBarred: true, witness));

    /// <summary>
    /// Gossip lags. If it now shows a server of a barred cluster at the address of the witness, the leader may have been that cluster's:
    /// the machines were wiped, and it is the rebuilt one.
    /// </summary>
    public void DropDoubtful(List<ServerParts> alive) =>
        _entries.RemoveAll(entry => alive.Exists(server => server.RpcAddress == entry.Witness && server.ParseId() == entry.Id));

    private void Put(Entry entry)
    {
        int index = _entries.FindIndex(other => other.Id == entry.Id);
        if (index >= 0)
        {
            _entries[index] = entry;
            return;
        }

        _entries.Add(entry);
        if (_entries.Count > ClusterMemory.BesideMax)
        {
            _entries.RemoveAt(0);
        }
    }

    private sealed record Entry(ClusterId Id, bool IsBarred = false, MemberAddress? Witness = null)
    {
        /// <summary>A stranger is still one after its recovery. A repeated recovery of the own cluster must not look like one.</summary>
        public bool Covers(ClusterId id, ClusterId? own) => Id == id || (Id.Origin == id.Origin && Id.Origin != own?.Origin);
    }
}
