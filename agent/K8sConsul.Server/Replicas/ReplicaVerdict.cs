using K8sConsul.Clustering.Replicas;
using K8sConsul.Raft;

namespace K8sConsul.Server.Replicas;

/// <summary>What the comparisons of one leader have shown so far. Pure.</summary>
/// <param name="Compared">The number of servers in the last comparison; 0 if fewer than two took part.</param>
internal sealed record ReplicaVerdict(int Compared, IReadOnlyDictionary<ServerId, ReplicaDifference> Differences)
{
    public static ReplicaVerdict None { get; } = new(0, new Dictionary<ServerId, ReplicaDifference>());

    /// <summary>What to tell the servers of the last comparison. It is empty unless a majority agreed.</summary>
    public IReadOnlyList<ReplicaJudgement> Judgements { get; init; } = [];

    /// <summary>Adds what a server has stored about itself, which an earlier leader may have found.</summary>
    public ReplicaVerdict WithQuarantined(ServerId server, QuarantineMark mark)
    {
        Dictionary<ServerId, ReplicaDifference> differences = Differences.ToDictionary();
        differences[server] = new ReplicaDifference(IsFromMajority: true, mark.Tables, mark.Index);
        return this with { Differences = differences };
    }

    /// <summary>
    /// Adds a comparison. The leader's hash counts like any other. A server's difference is forgotten only when it agrees with a majority
    /// or has left the cluster, so a comparison that it misses hides nothing.
    /// </summary>
    /// <param name="servers">All servers of the cluster, including those that sent no hash.</param>
    public ReplicaVerdict After(IEnumerable<ReplicaHash> hashes, IReadOnlyCollection<RaftServer> servers)
    {
        // A server stops at another barrier if one was appended while the leader's requests were on their way.
        ReplicaHash[] compared = hashes.GroupBy(static hash => hash.Barrier).MaxBy(static group => group.Count())?.ToArray() ?? [];
        Dictionary<ServerId, ReplicaDifference> differences =
            Differences.Where(known => servers.Any(server => server.Id == known.Key)).ToDictionary();
        if (compared.Length < 2)
        {
            return new ReplicaVerdict(0, differences);
        }

        ReplicaHash? majority = Array.Find(compared, one => IsOfMajority(one, compared, servers));
        List<ReplicaJudgement> judgements = [];
        foreach (ReplicaHash hash in compared)
        {
            ReplicaHash[] references = majority is null ? compared : [majority];
            string tables = string.Join(
                ", ", references.SelectMany(hash.DifferencesFrom).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
            if (tables.Length > 0)
            {
                bool isFromMajority = majority is not null || differences.GetValueOrDefault(hash.Server) is { IsFromMajority: true };
                differences[hash.Server] = new ReplicaDifference(isFromMajority, tables, hash.Barrier.Index.Value);
            }
            else if (majority is not null)
            {
                differences.Remove(hash.Server);
            }

            if (majority is not null)
            {
                judgements.Add(new ReplicaJudgement(hash.Server, hash.Barrier, tables));
            }
        }

        return new ReplicaVerdict(compared.Length, differences) { Judgements = judgements };
    }

    /// <summary>Most servers must agree, and most voters. Otherwise non-voters could quarantine every server that can lead.</summary>
    private static bool IsOfMajority(ReplicaHash hash, ReplicaHash[] compared, IReadOnlyCollection<RaftServer> servers)
    {
        HashSet<ServerId> agreeing = [.. compared.Where(other => !hash.DifferencesFrom(other).Any()).Select(static other => other.Server)];
        RaftServer[] voters = [.. servers.Where(static server => server.IsVoter)];
        return agreeing.Count > servers.Count / 2 && voters.Count(voter => agreeing.Contains(voter.Id)) > voters.Length / 2;
    }
}
