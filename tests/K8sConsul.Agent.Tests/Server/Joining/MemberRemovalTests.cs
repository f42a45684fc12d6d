using K8sConsul.Clustering.Members;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Joining;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Joining;

/// <summary>Which machines may be removed, and which enrolments end by themselves.</summary>
public sealed class MemberRemovalTests
{
    private static readonly TimeSpan _hour = EnrolmentExpiry.AbsenceMax;

    private readonly StoreLog _log = new();
    private readonly EnrolmentExpiry _expiry = new();

    /// <param name="servers">A letter for each: alive, failed, unknown to gossip, or non-voter. The first is removed.</param>
    [Theory]
    [InlineData("a", false)]
    [InlineData("an", false)]
    [InlineData("aa", false)]
    [InlineData("aaaf", false)]
    [InlineData("aaa", true)]
    [InlineData("faa", true)]
    [InlineData("uaa", true)]
    [InlineData("aaf", false)]
    [InlineData("aau", false)]
    [InlineData("aafn", false)]
    [InlineData("naaf", true)]
    [InlineData("aaaaf", true)]
    [InlineData("aaaff", false)]
    [InlineData("ufaaf", false)]
    public void A_server_is_removed_only_if_the_others_have_a_quorum(string servers, bool isAllowed)
    {
        _log.Apply(new RegisterCommand { Node = new NodeRecord { Node = "s0", Id = "id-s0", Address = "10.0.0.1" } });
        Member[] members =
        [
            .. from server in servers.Index()
               where server.Item != 'u'
               select Members.Server($"s{server.Index}", "10.0.0.1", server.Item == 'f' ? MemberStatus.Failed : MemberStatus.Alive),
        ];
        var peers = new RaftConfiguration(servers.Select(static (server, number) =>
            new RaftServer(new ServerId($"id-s{number}"), $"10.0.0.{number}:8300", server == 'n' ? Suffrage.Nonvoter : Suffrage.Voter)));
        var view = new ReconcileView(Members.List(members), _log.Store.Current, peers);

        Assert.Equal(isAllowed, RemovalRule.FindObstacle("s0", view) is null);
        Assert.Null(RemovalRule.FindObstacle("client", view));
    }

    [Fact]
    public void An_enrolment_by_a_reusable_token_ends_an_hour_after_gossip_and_the_catalog_have_forgotten_its_member()
    {
        Enrol("permanent", isReusable: false);
        Enrol("web-1", isReusable: true);
        Enrol("web-2", isReusable: true);
        _log.Apply(new RegisterCommand { Node = new NodeRecord { Node = "web-2", Address = "10.0.0.1" } });
        Member left = Members.Client("WEB-1", "10.0.0.1", MemberStatus.Left);

        Assert.Empty(EndedAt(TimeSpan.Zero));
        Assert.Empty(EndedAt(_hour, left));
        Assert.Empty(EndedAt(2 * _hour));
        Assert.Empty(EndedAt((3 * _hour) - TimeSpan.FromSeconds(1)));
        Assert.Equal(["web-1"], EndedAt(3 * _hour));
    }

    [Fact]
    public void A_machine_that_takes_a_name_over_does_not_inherit_the_absence()
    {
        Enrol("web-1", isReusable: true);
        Assert.Empty(EndedAt(TimeSpan.Zero));
        _log.Apply(new JoinDeleteCommand([], ["web-1"], 0));
        Enrol("web-1", isReusable: true);

        Assert.Empty(EndedAt(_hour));
    }

    private IReadOnlyList<string> EndedAt(TimeSpan now, params Member[] members) =>
        _expiry.FindEnded(new ReconcileView(Members.List(members), _log.Store.Current, RaftConfiguration.Empty), now);

    private void Enrol(string node, bool isReusable)
    {
        string id = Api.Uuid.Create();
        _log.Apply(new JoinTokenCommand(new JoinTokenRecord
        {
            Id = id,
            SecretHash = id,
            Role = JoinRoles.Client,
            UsesMax = isReusable ? 0 : 1,
            ExpirationTime = DateTimeOffset.UnixEpoch.AddHours(1),
        }));
        var application = new JoinApplication
        {
            JoinTokenId = id,
            SecretHash = id,
            Role = JoinRoles.Client,
            Node = node,
            AttemptHash = id,
            Time = DateTimeOffset.UnixEpoch,
        };
        _log.Apply(new EnrolCommand(application, new TokenRecord { AccessorId = id, SecretId = id }));
        Assert.NotNull(_log.Store.Current.Enrolment(node));
    }
}
