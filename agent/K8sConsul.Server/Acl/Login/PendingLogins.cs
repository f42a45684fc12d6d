namespace K8sConsul.Server.Acl.Login;

/// <summary>
/// The OIDC logins that wait for their callback, in the leader's memory. Anybody can start one, so their number is bounded. A full table
/// refuses nobody: it drops the oldest login of the address that has the most. A flood therefore displaces its own logins, and has no
/// effect once it ends.
/// </summary>
internal sealed class PendingLogins(TimeProvider time, int capacity = PendingLogins.DefaultCapacity)
{
    /// <summary>An entry takes 1 KB, and 4 KB with the longest nonce and metadata.</summary>
    public const int DefaultCapacity = 4096;

    public static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LinkedListNode<Entry>> _byState = new(StringComparer.Ordinal);

    /// <summary>The same entries, oldest first. No list is empty.</summary>
    private readonly Dictionary<string, LinkedList<Entry>> _byClient = new(StringComparer.Ordinal);

    /// <param name="client">The caller's IP address.</param>
    public void Add(PendingLogin login, string client)
    {
        lock (_gate)
        {
            if (_byState.Count >= capacity)
            {
                Remove(ChooseVictim());
            }

            if (!_byClient.TryGetValue(client, out LinkedList<Entry>? entries))
            {
                entries = new LinkedList<Entry>();
                _byClient.Add(client, entries);
            }

            _byState.Add(login.State, entries.AddLast(new Entry(login, client, time.GetTimestamp())));
        }
    }

    /// <summary>Removes a login, so that its state works only once.</summary>
    /// <returns>Null if the state is unknown or has expired.</returns>
    public PendingLogin? Take(string state)
    {
        lock (_gate)
        {
            if (!_byState.TryGetValue(state, out LinkedListNode<Entry>? node))
            {
                return null;
            }

            Remove(node);
            return HasExpired(node.Value) ? null : node.Value.Login;
        }
    }

    /// <summary>An expired login if there is one. Otherwise the oldest login of the addresses that have the most.</summary>
    private LinkedListNode<Entry> ChooseVictim()
    {
        LinkedListNode<Entry> oldest = _byClient.Values.MinBy(static entries => entries.First!.Value.StartedAt)!.First!;
        return HasExpired(oldest.Value)
            ? oldest
            : _byClient.Values.MaxBy(static entries => (entries.Count, -entries.First!.Value.StartedAt))!.First!;
    }

    private void Remove(LinkedListNode<Entry> node)
    {
        LinkedList<Entry> entries = node.List!;
        entries.Remove(node);
        _byState.Remove(node.Value.Login.State);
        if (entries.Count == 0)
        {
            _byClient.Remove(node.Value.Client);
        }
    }

    private bool HasExpired(Entry entry) => time.GetElapsedTime(entry.StartedAt) >= Lifetime;

    private sealed record Entry(PendingLogin Login, string Client, long StartedAt);
}
