using K8sConsul.Raft;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Replicas;

/// <summary>The hashes of one server's state.</summary>
/// <param name="Barrier">The log entry at which the state ends. Only hashes with the same entry can be compared.</param>
/// <param name="Tables">By the name of the table.</param>
internal sealed record ReplicaHash(ServerId Server, EntryId Barrier, IReadOnlyDictionary<string, string> Tables)
{
    public static ReplicaHash FromWire(ServerId server, HashReply reply) =>
        new(server, new EntryId(new Term(reply.Term), new LogIndex(reply.Index)), reply.Tables);

    public HashReply ToWire()
    {
        var reply = new HashReply { Term = Barrier.Term.Value, Index = Barrier.Index.Value };
        foreach ((string table, string hash) in Tables)
        {
            reply.Tables.Add(table, hash);
        }

        return reply;
    }

    /// <returns>The names of the tables whose hashes are not equal.</returns>
    public IEnumerable<string> DifferencesFrom(ReplicaHash other) => Tables.Keys
        .Union(other.Tables.Keys, StringComparer.Ordinal)
        .Where(table => !string.Equals(Tables.GetValueOrDefault(table), other.Tables.GetValueOrDefault(table), StringComparison.Ordinal));
}
