using K8sConsul.Proxy.Overload;

namespace K8sConsul.Proxy.Listeners;

/// <summary>The connections of outsiders to one listener that have not sent a request yet.</summary>
/// <remarks>
/// Above the bound, the source that has the most loses its oldest one. Refusing the newest would let silent connections keep all clients
/// out.
/// </remarks>
internal sealed class UnusedConnections(int countMax)
{
    private readonly Lock _lock = new();

    /// <summary>The oldest of each source is first.</summary>
    private readonly SourceQueues<Connection> _connections = new();

    /// <summary>Only the code that serves a connection may add or remove it.</summary>
    public void Add(Connection connection)
    {
        Connection? evicted = null;
        lock (_lock)
        {
            connection.UnusedEntry = _connections.Add(ClientSource.Of(connection.Remote), connection);
            if (_connections.Count > countMax)
            {
                LinkedListNode<Connection> oldest = _connections.Longest!.First!;
                evicted = oldest.Value;
                _connections.Remove(oldest);
            }
        }

        evicted?.Abort();
    }

    public void Remove(Connection connection)
    {
        if (connection.UnusedEntry is not { } entry)
        {
            return;
        }

        connection.UnusedEntry = null;
        lock (_lock)
        {
            _connections.Remove(entry);
        }
    }
}
