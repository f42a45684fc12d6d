namespace K8sConsul.Agent.Proxies;

/// <summary>The datacenters that a server has listed lately. Thread-safe.</summary>
/// <remarks>A new server lists none until it has joined the WAN pool, and its answer must not make a gateway stop routing.</remarks>
internal sealed class RecentDatacenters(TimeProvider time)
{
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _listedAt = new(StringComparer.Ordinal);

    /// <returns>Sorted by name.</returns>
    public string[] Merge(IEnumerable<string> listed)
    {
        lock (_lock)
        {
            foreach (string name in listed)
            {
                _listedAt[name] = time.GetTimestamp();
            }

            foreach (string name in _listedAt.Keys.Where(known => time.GetElapsedTime(_listedAt[known]) >= Memory).ToArray())
            {
                _listedAt.Remove(name);
            }

            return [.. _listedAt.Keys.Order(StringComparer.Ordinal)];
        }
    }
}
