namespace K8sConsul.Server.Rpc;

/// <summary>In which order the servers of a datacenter are asked: the first answers all calls until it fails, and then goes to the end.</summary>
/// <param name="seed">Each agent has its own, so that agents spread over the servers.</param>
public sealed class ServerOrder(ulong seed)
{
    private readonly Lock _gate = new();
    private IReadOnlyList<string> _alive = [];
    private List<string> _servers = [];

    /// <summary>Servers that stay keep their places; new ones come at a place that differs between agents.</summary>
    /// <param name="alive">The addresses of all that may be asked now. The same object as before is known to be the same list.</param>
    public IReadOnlyList<string> Arrange(IReadOnlyList<string> alive)
    {
        lock (_gate)
        {
            if (!ReferenceEquals(alive, _alive))
            {
                List<string> kept = _servers.FindAll(alive.Contains);
                kept.AddRange(alive.Where(address => !kept.Contains(address)).OrderBy(Mix));
                _servers = kept;
                _alive = alive;
            }

            return _servers;
        }
    }

    public void MoveToEnd(string address)
    {
        lock (_gate)
        {
            if (_servers.Contains(address))
            {
                _servers = [.. _servers.Where(server => server != address), address];
            }
        }
    }

    /// <summary>
    /// Moves to the server that this agent prefers among those that are fit, so that servers that have restarted or failed get their
    /// share again. The preference is a rendezvous hash, so only as many agents move as the balance needs.
    /// </summary>
    /// <param name="isFit">Tests a server. It is called only for those that the agent prefers to its present one.</param>
    public async Task RebalanceAsync(Func<string, Task<bool>> isFit)
    {
        string[] preferred;
        lock (_gate)
        {
            preferred = [.. _servers.OrderBy(Mix).TakeWhile(server => server != _servers[0])];
        }

        foreach (string candidate in preferred)
        {
            if (await isFit(candidate).ConfigureAwait(false))
            {
                MoveToFront(candidate);
                return;
            }
        }
    }

    private void MoveToFront(string address)
    {
        lock (_gate)
        {
            if (_servers.Contains(address))
            {
                _servers = [address, .. _servers.Where(server => server != address)];
            }
        }
    }

    private ulong Mix(string address)
    {
        ulong hash = seed;
        foreach (char c in address)
        {
            // The mixing function of SplitMix64, so that addresses that differ in one digit get unrelated places.
            hash ^= c;
            hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9;
            hash = (hash ^ (hash >> 27)) * 0x94d049bb133111eb;
            hash ^= hash >> 31;
        }

        return hash;
    }
}
