using K8sConsul.Mesh;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Joining;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Tests.Support;
using static K8sConsul.State.Tests.Joining.Joins;

namespace K8sConsul.State.Tests.Joining;

/// <summary>The rules for join tokens and names, as replicas apply them.</summary>
public sealed class EnrolmentTests
{
    private const string Taken = "is taken";

    private readonly TestStore _store = new();

    public static TheoryData<string, string> InvalidTokens => new()
    {
        { "role", "client or server" }, { "description", "description" }, { "uses", "between 1 and" },
        { "server twice", "exactly one use" },
        { "reusable server", "exactly one use" }, { "replace twice", "exactly one use" }, { "replace and prefix", "cannot have a prefix" },
        { "reusable", "needs a prefix" }, { "prefix", "a node name" }, { "replace", "a node name" },
    };

    [Theory]
    [MemberData(nameof(InvalidTokens))]
    public void An_invalid_token_is_refused(string fault, string error) => Assert.Contains(error, JoinTokenRules.FindError(fault switch
    {
        "role" => Token("t") with { Role = "Server" },
        "description" => Token("t") with { Description = new string('x', 257) },
        "uses" => Token("t", uses: -1),
        "server twice" => Token("t", uses: 2) with { Role = JoinRoles.Server },
        "reusable server" => Token("t", uses: 0) with { Role = JoinRoles.Server, Prefix = "s" },
        "replace twice" => Token("t", uses: 2) with { Replace = "a" },
        "replace and prefix" => Token("t") with { Replace = "a", Prefix = "a" },
        "reusable" => Token("t", uses: 0),
        "prefix" => Token("t") with { Prefix = "*" },
        _ => Token("t") with { Replace = "a b" },
    }));

    [Theory]
    [InlineData("client", 0, false)]
    [InlineData("client", 90 * 24, true)]
    [InlineData("client", (90 * 24) + 1, false)]
    [InlineData("server", 24, true)]
    [InlineData("server", 25, false)]
    public void The_lifetime_is_limited_by_the_role(string role, int hours, bool isValid) =>
        Assert.Equal(isValid, JoinTokenRules.FindTtlError(role, TimeSpan.FromHours(hours)) is null);

    [Theory]
    [InlineData("ip-10-0-0-1.ec2.internal", true)]
    [InlineData("WIN_7", true)]
    [InlineData("", false)]
    [InlineData("-a", false)]
    [InlineData("a\0b", false)]
    [InlineData("a\" { policy = \"write\" } key_prefix \"", false)]
    [InlineData("\u212Aelvin", false)]
    public void Only_plain_names_join(string name, bool isValid)
    {
        _store.Add(Token("t"));

        Assert.Equal(isValid, _store.Join("t", name, "m") is null);
    }

    [Theory]
    [InlineData(90 * 24, 15 * 24, false)]
    [InlineData(90 * 24, 14 * 24, true)]
    [InlineData(4, 2, false)]
    [InlineData(4, 1, true)]
    [InlineData(4, -1, true)]
    public void A_reusable_token_is_due_near_its_end_unless_it_has_a_successor(int hours, int hoursLeft, bool isDue)
    {
        JoinTokenRecord token = Token("t", uses: 0) with { Prefix = "web-", ExpirationTime = Start.AddHours(hours) };
        DateTimeOffset now = token.ExpirationTime.AddHours(-hoursLeft);
        JoinTokenRecord next = token with { Id = "next", CreateTime = now, ExpirationTime = now.AddDays(90) };

        Assert.Equal(isDue, JoinTokenRules.DueForRenewal([token, Token("single"), next with { Prefix = "db-" }], now).Any());
        Assert.Empty(JoinTokenRules.DueForRenewal([token, next], now));
    }

    [Fact]
    public void The_first_token_raises_the_format_version_and_the_number_of_tokens_is_bounded()
    {
        _store.Check("n", CheckRecord.SerfHealthId);
        Assert.False(_store.Now.Knows(FormatVersion.Release25));

        for (int i = 0; i < JoinTokenRules.TokensMax; i++)
        {
            _store.Add(Token($"t{i}"));
        }

        Assert.Equal(FormatVersion.Release25, _store.Now.UsedVersion);
        Assert.Contains("1000 join tokens", _store.Run(new JoinTokenCommand(Token("more"))).Refused);
        Assert.Contains("exists", _store.Run(new JoinTokenCommand(Token("t0"))).Refused);
    }

    [Fact]
    public void Each_refusal_has_its_reason_but_only_for_the_holder_of_the_secret()
    {
        _store.Add(Token("t") with { Prefix = "web-" });
        JoinApplication right = Application("t", "web-1", "m");

        Assert.Equal(EnrolmentRule.UnknownToken, _store.Join(right with { SecretHash = "other", Time = Start.AddDays(1) }));
        Assert.Equal(EnrolmentRule.UnknownToken, _store.Join(right with { Role = JoinRoles.Server }));
        Assert.Equal("the join token expired at 2030-01-01T01:00:00Z", _store.Join(right with { Time = Start.AddHours(1) }));
        Assert.Contains("begin with web-", _store.Join(right with { Node = "Web-1" }));
        Assert.Null(_store.Join(right));
        Assert.Contains("used already", _store.Join("t", "web-2", "other"));
        _store.Apply(new JoinDeleteCommand(["t"], [], 0));
        Assert.Equal(EnrolmentRule.UnknownToken, _store.Join(right));
    }

    [Fact]
    public void A_spent_token_serves_only_the_machine_that_has_lost_its_reply()
    {
        _store.Add(Token("t"));
        _store.Join("t", "a", "m");
        EnrolmentRecord first = _store.Now.Enrolment("a")!;

        Assert.Null(_store.Join("t", "a", "m"));
        Assert.Contains("used already", _store.Join(Application("t", "a", "thief") with { OwnerAccessorId = first.AccessorId }));
        Assert.Contains("used already", _store.Join("t", "b", "m"));

        Assert.Equal((first, 1), (_store.Now.Enrolment("a"), _store.Now.JoinToken("t")!.Uses));
    }

    [Fact]
    public void A_reinstalled_machine_needs_a_token_that_replaces_its_node()
    {
        _store.Add(Token("t", uses: 5));
        _store.Add(Token("replace") with { Replace = "APP" });
        _store.Join("t", "app", "old");
        string former = _store.Now.Enrolment("app")!.AccessorId;
        _store.Check("app", CheckRecord.SerfHealthId);
        _store.Deregister("app");
        _store.Node("external");

        Assert.Contains("-replace App", _store.Join("t", "App", "new"));
        Assert.Contains(Taken, _store.Join("t", "EXTERNAL", "new"));
        Assert.Contains("only for the name APP", _store.Join("replace", "external", "new"));
        Assert.Null(_store.Join("replace", "app", "new"));

        Assert.Null(_store.Now.AclToken(former).Token);
    }

    [Theory]
    [InlineData("starting", false)]
    [InlineData("alive", false)]
    [InlineData("failed", true)]
    [InlineData("left", true)]
    public void A_reusable_token_recycles_the_name_of_its_own_member_that_is_gone(string member, bool isRecycled)
    {
        _store.Add(Token("pool", uses: 0) with { Prefix = "web" });
        _store.Add(Token("other", uses: 0) with { Prefix = "web" });
        _store.Join("pool", "web-1", "first");
        if (member != "starting")
        {
            _store.Check("web-1", CheckRecord.SerfHealthId);
            _store.Check("web-1", CheckRecord.SerfHealthId, member == "failed" ? CheckStatus.Critical : CheckStatus.Passing);
        }

        if (member == "left")
        {
            _store.Deregister("web-1");
        }

        Assert.Contains(Taken, _store.Join("other", "web-1", "second"));
        Assert.Equal(isRecycled, _store.Join("pool", "web-1", "second") is null);

        // The failure of the first machine says nothing about the second, whose agent has not started yet.
        Assert.Contains(Taken, _store.Join("pool", "web-1", "third"));
    }

    [Fact]
    public void A_member_that_joins_again_keeps_its_ACL_token_and_stays_permanent()
    {
        _store.Add(Token("t"));
        _store.Add(Token("pool", uses: 0) with { Prefix = "a" });
        _store.Join("t", "a", "first run");
        string accessor = _store.Now.Enrolment("a")!.AccessorId;

        Assert.Null(_store.Join(Application("pool", "a", "second run") with { OwnerAccessorId = accessor }));

        Assert.Equal((accessor, false), (_store.Now.Enrolment("a")!.AccessorId, _store.Now.Enrolment("a")!.IsTransient));
    }

    [Fact]
    public void A_deleted_ACL_token_proves_no_name_and_holds_none()
    {
        _store.Add(Token("t", uses: 3));
        _store.Join("t", "a", "m");
        _store.Node("a");
        string accessor = _store.Now.Enrolment("a")!.AccessorId;
        _store.Apply(new AclDeleteCommand(CommandType.AclTokenDelete, [accessor]));

        Assert.Contains(Taken, _store.Join(Application("t", "a", "m") with { OwnerAccessorId = accessor }));
        _store.Deregister("a");
        Assert.Null(_store.Join("t", "a", "other"));
    }

    [Fact]
    public void A_deleted_ACL_token_makes_no_member_permanent()
    {
        _store.Add(Token("pool", uses: 0) with { Prefix = "a" });
        _store.Join("pool", "a", "first run");
        string accessor = _store.Now.Enrolment("a")!.AccessorId;
        _store.Apply(new JoinDeleteCommand([], ["a"], 0));

        Assert.Null(_store.Join(Application("pool", "a", "second run") with { OwnerAccessorId = accessor }));

        Assert.True(_store.Now.Enrolment("a")!.IsTransient);
    }

    [Fact]
    public void A_sweep_spares_an_enrolment_that_has_changed_since_the_leader_looked()
    {
        _store.Add(Token("t", uses: 2));
        _store.Join("t", "a", "m");
        _store.Join("t", "b", "n");
        ulong looked = _store.Index;
        _store.Check("b", CheckRecord.SerfHealthId);

        _store.Apply(new JoinDeleteCommand([], ["A", "b"], looked));

        Assert.Equal(["b"], _store.Now.Enrolments().Select(static enrolment => enrolment.Node));
        Assert.Equal(_store.Now.Enrolment("b")!.AccessorId, Assert.Single(_store.Now.AclTokens().Tokens).AccessorId);
    }

    [Fact]
    public void A_snapshot_keeps_join_tokens_and_a_restore_of_it_keeps_only_the_enrolments()
    {
        _store.Add(Token("unused") with { Description = "d", Replace = "r" });
        _store.Add(Token("pool", uses: 0) with { Prefix = "a" });
        _store.Join("pool", "a", "m");
        StateSnapshot before = _store.Now;
        byte[] snapshot = Save(before);
        var reader = new SnapshotReader();
        reader.Feed(snapshot);
        Assert.Equal(before.JoinTokens().Tokens, reader.Finish().JoinTokens().Tokens);

        _store.Restore(snapshot);

        Assert.False(_store.Now.HasJoinTokens);
        Assert.Equal(before.Enrolments(), _store.Now.Enrolments());
    }
}
