namespace K8sConsul.Proxy.Listeners;

/// <summary>The connections of outsiders to one listener that have not sent a request yet.</summary>
/// <remarks>Above the bound the oldest one is closed. Refusing the newest would let silent connections keep all clients out.</remarks>
internal sealed class UnusedConnections(int countMax)
{
    private readonly Lock _lock = new();

    /// <summary>The oldest is first.</summary>
    private readonly LinkedList<Connection> _connections = [];

    public int Count => _connections.Count;

    /// <summary>Only the code that serves a connection may add or remove it.</summary>
    public void Add(Connection connection)
    {
        Connection? evicted = null;
        lock (_lock)
        {
            connection.UnusedEntry = _connections.AddLast(connection);
            if (_connections.Count > countMax)
            {
                evicted = _connections.First!.Value;
                _connections.RemoveFirst();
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
            if (entry.List is not null)
            {
                _connections.Remove(entry);
            }
        }
    }
}
