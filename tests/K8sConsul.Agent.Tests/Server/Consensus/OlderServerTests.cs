using System.Net;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Snapshots;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Tests.Consensus;

/// <summary>Release 2.3 has the same format version as this one, so it is told by its gossip tag.</summary>
public sealed class OlderServerTests
{
    [Theory]
    [InlineData("2.4.0", MemberStatus.Alive, null)]
    [InlineData("2.10.1-rc1", MemberStatus.Alive, null)]
    [InlineData("2.4.0", MemberStatus.Failed, null)]
    [InlineData("2.3.0", MemberStatus.Alive, "other")]
    [InlineData("2.3.0", MemberStatus.Failed, "other")]
    [InlineData("", MemberStatus.Alive, "other")]
    [InlineData(null, MemberStatus.Alive, "s2")]
    public void A_peer_counts_as_older_unless_its_last_tag_says_otherwise(string? release, MemberStatus status, string? found)
    {
        var configuration = new RaftConfiguration([new RaftServer(new("s1"), "s1:8300"), new RaftServer(new("s2"), "s2:8300")]);
        var member = new ServerParts
        {
            Name = "other",
            Datacenter = "dc1",
            Id = release is null ? "no-peer" : "s2",
            RpcAddress = default,
            Status = status,
            Version = 2,
            Build = new Version(1, 22),
            BuildText = string.Empty,
            Release = release ?? "2.4.0",
        };

        Assert.Equal(found, ServerReleases.FindRelease23(configuration, new ServerId("s1"), [member]));
    }

    [Fact]
    public void A_snapshot_that_only_this_release_reads_is_not_restored_beside_it()
    {
        var log = new StoreLog();
        var service = new ServiceRecord { Node = "n", Id = "web", Service = "web", Tags = [.. Enumerable.Repeat("t", 65_537)] };
        log.Apply(new RegisterCommand { Node = new NodeRecord { Node = "n" }, Service = service });
        using var state = new MemoryStream([.. SnapshotWriter.Write(log.Store.Current).SelectMany(static piece => piece.ToArray())]);

        var refusal = Assert.Throws<ApiRefusedException>(() => RestoreGate.RequireRelease23Reads(state, "s2", CancellationToken.None));

        Assert.Equal((int)HttpStatusCode.BadRequest, refusal.Status);
        Assert.EndsWith("exceed the limit of 65536", refusal.Message, StringComparison.Ordinal);
    }
}
