using K8sConsul.Raft;

namespace K8sConsul.Simulation.World;

/// <summary>
/// Links that lose only large packets, as with a wrong MTU. The real transport has two TCP connections to each peer: one for entries and
/// snapshots, and one for all other messages. A lost packet blocks all that follows on its connection, so after one large message no
/// entries arrive any more, however small they are, while heartbeats and votes still do.
/// </summary>
internal sealed class LargeMessageLoss
{
    private readonly Dictionary<ServerId, int> _bytesMax = [];
    private readonly HashSet<(ServerId From, ServerId To)> _blocked = [];

    public bool IsActive => _bytesMax.Count > 0;

    /// <summary>From now on, this server's messages are lost if they carry more than so many bytes of entries or of a snapshot.</summary>
    public void Begin(ServerId sender, int bytesMax) => _bytesMax[sender] = bytesMax;

    public void End(ServerId sender)
    {
        _bytesMax.Remove(sender);
        _blocked.RemoveWhere(link => link.From == sender);
    }

    public void Heal()
    {
        _bytesMax.Clear();
        _blocked.Clear();
    }

    /// <summary>Call once for each message, in the order in which they are sent.</summary>
    public bool Drops(RaftMessage message)
    {
        if (message is not (AppendEntries or InstallSnapshot) || !_bytesMax.TryGetValue(message.From, out int bytesMax))
        {
            return false;
        }

        if (PayloadBytes(message) > bytesMax)
        {
            _blocked.Add((message.From, message.To));
        }

        return _blocked.Contains((message.From, message.To));
    }

    public static long PayloadBytes(RaftMessage message)
    {
        long bytes = message is InstallSnapshot install ? install.Data.Length : 0;
        if (message is AppendEntries append)
        {
            foreach (RaftEntry entry in append.Entries.Span)
            {
                bytes += entry.SizeBytes;
            }
        }

        return bytes;
    }
}
