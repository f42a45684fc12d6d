using System.Net;
using K8sConsul.Clustering.Releases;
using K8sConsul.Gossip;
using K8sConsul.Mesh;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Tests.Releases;

public sealed class FormatLedgerTests
{
    private static readonly ServerId _self = new("a");

    [Theory]
    [InlineData("", 1)]
    [InlineData("a:9:complete", 9)]
    [InlineData("b:9:complete", 1)]
    [InlineData("a:8:observed", 1)]
    [InlineData("a:8:observed a:9:complete", 8)]
    [InlineData("a:9:complete a:1:observed", 1)]
    [InlineData("a:8:complete a:9:complete", 8)]
    [InlineData("a:10:complete a:9:complete a:10:complete", 9)]
    public void A_silent_server_reads_the_oldest_version_of_its_whole_past_in_any_order_of_the_news(string facts, int expected)
    {
        KnownFormat[] news = [.. facts.Split(' ').SelectMany(static fact => Parse(fact).Entries)];

        Assert.Equal((FormatVersion)expected, FormatLedger.Empty.With(news).AssumedFor(_self));
        Assert.Equal((FormatVersion)expected, FormatLedger.Empty.With(Enumerable.Reverse(news)).AssumedFor(_self));
    }

    [Theory]
    [InlineData("a new server", "", 1, true, "a:10:complete")]
    [InlineData("a log that was deleted", "a:8:complete b:8:complete", 8, true, "a:10:complete")]
    [InlineData("the first start with a ledger", "", 9, false, "a:9:complete")]
    [InlineData("data of an unknown release", "", 1, false, "a:1:complete")]
    [InlineData("a restart", "a:10:complete b:8:observed", 9, false, "a:10:complete b:8:observed")]
    [InlineData("an upgrade", "a:9:complete", 9, false, "a:9:complete")]
    [InlineData("a rollback", "a:11:complete", 9, false, "a:10:complete")]
    public void A_server_records_its_own_past_at_its_start(string story, string stored, int creator, bool isLogEmpty, string expected)
    {
        FormatLedger ledger = Parse(stored).AtStart(_self, running: (FormatVersion)10, (FormatVersion)creator, isLogEmpty);

        Assert.Equal($"{story}: {expected}", $"{story}: {ledger}");
    }

    [Theory]
    [InlineData("2.3.0", "none", 9)]
    [InlineData("2.2.0", "0123456789abcdef", 9)]
    [InlineData("2.1.0", "", 8)]
    [InlineData("", "", 1)]
    public void The_tags_of_a_server_show_its_rollback(string release, string cluster, int expected)
    {
        var server = new ServerParts
        {
            Name = "a",
            Datacenter = "dc1",
            Id = "a",
            RpcAddress = new MemberAddress(IPAddress.Loopback, 8300),
            Status = MemberStatus.Failed,
            Version = 2,
            Build = new Version(1, 22, 0),
            BuildText = "1.22.0:",
            Release = release,
            Cluster = cluster,
        };
        KnownFormat[] seen = FormatLedger.Observe(server) is { } fact ? [fact] : [];

        Assert.Equal((FormatVersion)expected, Parse("a:9:complete").With(seen).AssumedFor(_self));
    }

    [Fact]
    public void A_full_ledger_keeps_the_members_and_the_former_ones_with_old_releases()
    {
        var member = new RaftServer(new ServerId("b"), "10.0.0.2:8300");
        IEnumerable<KnownFormat> former = Enumerable.Range(0, 100)
            .Select(static number => new KnownFormat(new ServerId($"f{number}"), FormatVersion.Release22, IsComplete: true));

        FormatLedger ledger = Parse("a:9:complete b:9:complete c:8:complete").With(former).Trim(_self, new RaftConfiguration([member]));

        Assert.Equal(FormatLedger.EntriesMax, ledger.Entries.Count());
        Assert.StartsWith("a:9:complete b:9:complete c:8:complete f", ledger.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Any_ID_is_read_back_from_the_text()
    {
        var odd = new KnownFormat(new ServerId("a b:é%"), FormatVersion.Release21, IsComplete: false);

        Assert.Equal(odd, Assert.Single(Parse(FormatLedger.Empty.With([odd]).ToString()).Entries));
        Assert.Null(FormatLedger.Parse("a:9"));
        Assert.Null(FormatLedger.Parse("a:nine:complete"));
        Assert.Null(FormatLedger.Parse("a:9:maybe"));
    }

    private static FormatLedger Parse(string text) => Assert.IsType<FormatLedger>(FormatLedger.Parse(text));
}
