using K8sConsul.Clustering.Replicas;
using K8sConsul.Raft;
using K8sConsul.Server.Replicas;

namespace K8sConsul.Server.Tests.Replicas;

public sealed class ReplicaVerdictTests
{
    /// <summary>
    /// Each word is a comparison, with a character for each server: a letter is its hash, a capital a hash at another log index, and a dash
    /// no hash. In the result, ! marks a server that differs from the majority, and ? one that may be right or wrong.
    /// </summary>
    [Theory]
    [InlineData("aaa", "...")]
    [InlineData("baa", "!..")]
    [InlineData("aab", "..!")]
    [InlineData("abc", "???")]
    [InlineData("ab", "??")]
    [InlineData("ab-", "??.")]
    [InlineData("a--", "...")]
    [InlineData("aaB", "...")]
    [InlineData("Baa", "...")]
    [InlineData("aB-", "...")]
    [InlineData("aabb", "????")]
    [InlineData("aab--", "???..")]
    [InlineData("abaca", ".!.!.")]
    [InlineData("aab aa-", "..!")]
    [InlineData("aab ---", "..!")]
    [InlineData("aab a-b", "?.!")]
    [InlineData("aab ccc", "...")]
    [InlineData("aab aa", "..")]
    [InlineData("ab- aba", ".!.")]
    [InlineData("aaaab ---cc", "....!")]
    public void Only_a_majority_at_one_index_names_the_odd_server(string comparisons, string expected)
    {
        ReplicaVerdict verdict = ReplicaVerdict.None;
        foreach (string comparison in comparisons.Split(' '))
        {
            verdict = verdict.After(
                comparison.Select(HashOf).OfType<ReplicaHash>(), [.. Enumerable.Range(0, comparison.Length).Select(VoterOf)]);
        }

        Assert.Equal(expected, string.Concat(Enumerable.Range(0, expected.Length).Select(MarkOf)));
        Assert.Equal(expected.Count(static mark => mark != '.'), verdict.Differences.Count);
        Assert.All(verdict.Differences.Values, static difference => Assert.Equal("kvs", difference.Tables));

        char MarkOf(int server) => verdict.Differences.GetValueOrDefault(IdOf(server)) switch
        {
            null => '.',
            { IsFromMajority: true } => '!',
            _ => '?',
        };
    }

    /// <summary>In the result, ! is a server that is told that it differs, = that it agrees, and a dash one that is not told.</summary>
    [Theory]
    [InlineData("aaa", "===")]
    [InlineData("baa", "!==")]
    [InlineData("aa-", "==-")]
    [InlineData("aaB", "==-")]
    [InlineData("ab-", "---")]
    [InlineData("abc", "---")]
    [InlineData("aab--", "-----")]
    [InlineData("a", "-")]
    [InlineData("baa", "---", 2)]
    [InlineData("bbaaa", "-----", 2)]
    [InlineData("baaab", "!===!", 2)]
    public void Only_a_majority_begins_or_ends_a_quarantine(string comparison, string expected, int lastNonvoters = 0)
    {
        ServerId[] servers = [.. Enumerable.Range(0, comparison.Length).Select(IdOf)];
        ReplicaVerdict verdict = ReplicaVerdict.None
            .WithQuarantined(servers[0], new QuarantineMark(3, "kvs"))
            .After(comparison.Select(HashOf).OfType<ReplicaHash>(), [.. Enumerable.Range(0, comparison.Length).Select(MemberOf)]);

        Assert.Equal(expected, string.Concat(servers.Select(MarkOf)));
        Assert.Equal(expected[0] != '=', verdict.Differences.GetValueOrDefault(servers[0]) is { IsFromMajority: true });

        RaftServer MemberOf(int server) =>
            server < comparison.Length - lastNonvoters ? VoterOf(server) : VoterOf(server) with { Suffrage = Suffrage.Nonvoter };

        char MarkOf(ServerId server) => verdict.Judgements.SingleOrDefault(judgement => judgement.Server == server) switch
        {
            null => '-',
            { Tables: "" } => '=',
            _ => '!',
        };
    }

    private static ServerId IdOf(int server) => new($"s{server}");

    private static RaftServer VoterOf(int server) => new(IdOf(server), $"10.0.0.{server}:8300");

    private static ReplicaHash? HashOf(char hash, int server) => hash == '-'
        ? null
        : new ReplicaHash(
            IdOf(server),
            new EntryId(new Term(2), new LogIndex(char.IsUpper(hash) ? 8UL : 7UL)),
            new Dictionary<string, string>(StringComparer.Ordinal) { ["index"] = "same", ["kvs"] = hash.ToString() });
}
