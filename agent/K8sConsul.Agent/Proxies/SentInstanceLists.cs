namespace K8sConsul.Agent.Proxies;

/// <summary>The digests of the lists of instances that proxies have been sent. It forgets those that none asks for. Thread-safe.</summary>
/// <remarks>A hash follows from the content, so tokens share the entries, and only a caller that has had a list can name it.</remarks>
internal sealed class SentInstanceLists
{
    /// <summary>For each of the two generations, which makes 4 MiB in all.</summary>
    public const int DigestsMax = 128 * 1024;

    /// <summary>The memory of an entry and its hash, in digests.</summary>
    private const int DigestsPerEntry = 8;

    private readonly Lock _gate = new();
    private Dictionary<string, UInt128[]> _recent = new(StringComparer.Ordinal);
    private Dictionary<string, UInt128[]> _older = new(StringComparer.Ordinal);
    private int _recentDigests;

    /// <returns>Null if the list is unknown or was forgotten.</returns>
    public UInt128[]? Find(string hash)
    {
        lock (_gate)
        {
            if (_older.Remove(hash, out UInt128[]? digests))
            {
                Add(hash, digests);
            }

            return _recent.GetValueOrDefault(hash);
        }
    }

    public void Add(string hash, UInt128[] digests)
    {
        lock (_gate)
        {
            if (_recent.ContainsKey(hash))
            {
                return;
            }

            int size = digests.Length + DigestsPerEntry;
            if (_recentDigests + size > DigestsMax)
            {
                _older = _recent;
                _recent = new(StringComparer.Ordinal);
                _recentDigests = 0;
            }

            _recent.Add(hash, digests);
            _recentDigests += size;
        }
    }
}
