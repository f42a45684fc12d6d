using K8sConsul.Clustering.Replicas;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Tests.Replicas;

public sealed class QuarantineRulesTests
{
    [Theory]
    [InlineData("the state was never replaced", 0, 0, true)]
    [InlineData("a restart repeats an earlier restore", 90, 50, true)]
    [InlineData("a restart loads a later snapshot of its own", 150, 150, true)]
    [InlineData("a later restore", 101, 50, false)]
    [InlineData("a restore or the leader's snapshot after a restart", 151, 150, false)]
    public void Only_a_later_state_from_elsewhere_ends_a_quarantine(string story, ulong replacedAt, ulong initialSnapshot, bool holds) =>
        Assert.True(QuarantineRules.Holds(new QuarantineMark(100, "kvs"), replacedAt, initialSnapshot) == holds, story);

    /// <summary>
    /// Each word is a server: its name, the index of its last entry, and then q if it is quarantined, n if it does not vote, and ! if it
    /// was tried: the more of them, the more recently.
    /// </summary>
    [Theory]
    [InlineData("a5 b7", "b")]
    [InlineData("b7 a7", "a")]
    [InlineData("a5 b7q", "a")]
    [InlineData("a5 b7n", "a")]
    [InlineData("a5 b7!", "a")]
    [InlineData("a5! b7!!", "a")]
    [InlineData("a5!! b7!", "b")]
    [InlineData("a5!! b7q", "a")]
    [InlineData("a7q b7n", "none")]
    [InlineData("", "none")]
    public void The_successor_is_a_voter_that_would_not_hand_back(string servers, string expected)
    {
        string[] words = servers.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        Dictionary<ServerId, int> lastTried = words.ToDictionary(IdOf, static word => word.Count(static letter => letter == '!'));

        Assert.Equal(expected, QuarantineRules.ChooseSuccessor(words.Select(StandingOf), lastTried).ToString());
    }

    [Fact]
    public void A_mark_is_read_back_from_its_text()
    {
        var mark = new QuarantineMark(12, "kvs, nodes");

        Assert.Equal(mark, QuarantineMark.Parse(mark.ToString()));
        Assert.Null(QuarantineMark.Parse("12"));
        Assert.Null(QuarantineMark.Parse("kvs 12"));
    }

    private static ServerId IdOf(string word) => new(word[..1]);

    private static PeerStanding StandingOf(string word) => new(
        new RaftServer(IdOf(word), "10.0.0.1:8300", word.EndsWith('n') ? Suffrage.Nonvoter : Suffrage.Voter),
        new EntryId(new Term(2), new LogIndex((ulong)(word[1] - '0'))),
        word.EndsWith('q') ? new QuarantineMark(1, "kvs") : null);
}
