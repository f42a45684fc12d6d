namespace K8sConsul.Proxy.Listeners;

/// <summary>Bounds the number of all connections to one listener that faces the internet.</summary>
/// <remarks>
/// In the last eighth below the bound, each new connection drains the oldest one, which closes when it has no request in progress.
/// Otherwise clients that send one request and then idle could keep all others out for an hour.
/// </remarks>
internal sealed class AdmittedConnections(int countMax)
{
    private readonly Lock _lock = new();

    /// <summary>Those that have not been drained. The oldest is first.</summary>
    private readonly LinkedList<Connection> _undrained = [];
    private int _count;

    /// <returns>Must be disposed at the connection's end. Null if the bound is reached.</returns>
    public IDisposable? TryAdd(Connection connection)
    {
        Connection? oldest = null;
        Admission? admission = null;
        lock (_lock)
        {
            if (_count >= countMax * 7L / 8 && _undrained.First is { } first)
            {
                oldest = first.Value;
                _undrained.RemoveFirst();
            }

            if (_count < countMax)
            {
                _count++;
                admission = new Admission(this, _undrained.AddLast(connection));
            }
        }

        oldest?.Drain();
        return admission;
    }

    private void Remove(LinkedListNode<Connection> entry)
    {
        lock (_lock)
        {
            _count--;
            entry.List?.Remove(entry);
        }
    }

    private sealed class Admission(AdmittedConnections owner, LinkedListNode<Connection> entry) : IDisposable
    {
        public void Dispose() => owner.Remove(entry);
    }
}
