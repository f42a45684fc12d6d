using System.Security.Cryptography;
using K8sConsul.Mesh;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Snapshots;

namespace K8sConsul.State.Tests.Acl;

public sealed class AclTableTests
{
    private static readonly TokenRecord _token = new()
    {
        AccessorId = "a1",
        SecretId = "s1",
        Description = "d",
        Policies = [new AclLink("p1", "reader")],
        Roles = [new AclLink("r1", "role")],
        ServiceIdentities = [new ServiceIdentity("web", ["dc1"])],
        NodeIdentities = [new NodeIdentity("n1", "dc1")],
        Local = true,
        AuthMethod = "m",
        Hash = [1, 2],
        CreateTime = new DateTimeOffset(2026, 12, 23, 4, 27, 13, TimeSpan.Zero).AddTicks(9460102),
        ExpirationTime = new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero),
    };

    private readonly StateStore _store = new();
    private ulong _index;

    [Fact]
    public void A_snapshot_holds_every_record()
    {
        AclRecord[] records =
        [
            _token,
            new PolicyRecord { Id = "p1", Name = "reader", Description = "d", Rules = "operator = \"read\"", Datacenters = ["dc1"], Hash = [3] },
            new RoleRecord { Id = "r1", Name = "role", Policies = [new AclLink("p1", "reader")], Hash = [4] },
            new BindingRuleRecord { Id = "b1", AuthMethod = "m", BindType = "role", BindName = "x", Selector = "y==z", Description = "d" },
            new AuthMethodRecord { Name = "m", Type = "jwt", MaxTokenTtl = TimeSpan.FromMinutes(5), TokenLocality = "global", ConfigJson = """{"A":["b"]}""" },
        ];
        foreach (AclRecord record in records)
        {
            Assert.Null(Apply(new AclSetCommand(record)).Refused);
        }

        StateSnapshot restored = Restore();
        Assert.Equivalent(_store.Current.AclToken("a1").Token, restored.AclTokenBySecret("s1"), strict: true);
        Assert.Equivalent(_store.Current.AclPolicy("p1").Policy, restored.AclPolicyByName("READER").Policy, strict: true);
        Assert.Equivalent(_store.Current.AclRole("r1").Role, restored.AclRoleByName("role").Role, strict: true);
        Assert.Equivalent(_store.Current.AclBindingRule("b1").Rule, restored.AclBindingRule("b1").Rule, strict: true);
        Assert.Equivalent(_store.Current.AclAuthMethod("m").Method, restored.AclAuthMethod("m").Method, strict: true);
    }

    [Fact]
    public void A_snapshot_holds_the_rules_of_a_token_of_before_Consul_1_4()
    {
        Assert.Null(Apply(new AclSetCommand(_token with { LegacyType = TokenRecord.ClientType, LegacyRules = "key \"a\" { policy = \"read\" }", CreateTime = default })).Refused);
        Assert.Equivalent(_store.Current.AclToken("a1").Token, Restore().AclToken("a1").Token, strict: true);
    }

    /// <summary>Its log entry has the form that it had before there were such rules.</summary>
    [Fact]
    public void A_token_that_was_stored_without_old_rules_has_none()
    {
        byte[] entry = new AclSetCommand(_token).Encode();
        Assert.Equal(-1, entry.AsSpan().IndexOf("Rules"u8));
        Assert.Null(Apply(StateCommand.Decode(entry)).Refused);
        TokenRecord token = _store.Current.AclToken("a1").Token!;
        Assert.Equal((string.Empty, string.Empty), (token.LegacyType, token.LegacyRules));
    }

    [Fact]
    public void A_snapshot_holds_templated_policies()
    {
        TemplatedPolicy[] policies = [new("builtin/dns", "", []), new("builtin/service", "web", ["dc1"])];
        var role = new RoleRecord { Id = "r1", Name = "role", TemplatedPolicies = policies };
        var rule = new BindingRuleRecord { Id = "b1", BindType = BindingRuleRecord.TemplatedPolicyType, BindName = "builtin/node", BindVariable = "${n}" };
        Assert.False(_store.Current.Knows(FormatVersion.TemplatedPolicies));
        foreach (AclRecord record in new AclRecord[] { _token with { TemplatedPolicies = policies }, role, rule })
        {
            Assert.Null(Apply(new AclSetCommand(record)).Refused);
            Assert.True(_store.Current.Knows(FormatVersion.TemplatedPolicies));
        }

        StateSnapshot restored = Restore();
        Assert.Equivalent(policies, restored.AclTokenBySecret("s1")!.TemplatedPolicies, strict: true);
        Assert.Equivalent(policies, restored.AclRole("r1").Role!.TemplatedPolicies, strict: true);
        Assert.Equal("${n}", restored.AclBindingRule("b1").Rule!.BindVariable);
    }

    /// <summary>What older releases store and read is recorded here.</summary>
    [Fact]
    public void Records_without_templated_policies_have_the_bytes_of_older_releases()
    {
        AclRecord[] records =
        [
            _token,
            new RoleRecord { Id = "r1", Name = "role", NodeIdentities = [new NodeIdentity("n1", "dc1")] },
            new BindingRuleRecord { Id = "b1", BindType = "node", BindName = "x" },
        ];
        Assert.Equal(
            [
                "40d9bcd563b573f309922a838afc4a67faf330832aa9d2407eb84b6a61ec6464",
                "fb591bdddd6c7daea2cf122d0ca1230c79881d8b0395adfe6c5ab290b8e43575",
                "534bb6682efbcc67e287acf850aeb2096781bf1b01cdee910768d7e6ac1f44f6",
            ],
            records.Select(static record => Convert.ToHexStringLower(SHA256.HashData(new AclSetCommand(record).Encode()))));
    }

    [Fact]
    public void A_name_or_a_secret_belongs_to_one_record()
    {
        Apply(new AclSetCommand(new PolicyRecord { Id = "p1", Name = "a" }));
        Assert.Equal("Invalid Policy: A Policy with Name \"a\" already exists", Apply(new AclSetCommand(new PolicyRecord { Id = "p2", Name = "a" })).Refused);
        Assert.Null(Apply(new AclSetCommand(new PolicyRecord { Id = "p1", Name = "b" })).Refused);
        Assert.Null(Apply(new AclSetCommand(new PolicyRecord { Id = "p2", Name = "a" })).Refused);
        Apply(new AclSetCommand(_token));
        Assert.Equal("Invalid Token: SecretID is already in use", Apply(new AclSetCommand(_token with { AccessorId = "a2" })).Refused);
        PolicyRecord renamed = _store.Current.AclPolicyByName("b").Policy!;
        Assert.Equal((1UL, 3UL), (renamed.CreateIndex, renamed.ModifyIndex));
    }

    [Fact]
    public void A_cluster_is_bootstrapped_once_and_again_with_the_reset_index()
    {
        Assert.Null(Apply(new AclBootstrapCommand(_token, ResetIndex: 0)).Refused);
        Assert.NotNull(Apply(new AclBootstrapCommand(_token with { AccessorId = "a2", SecretId = "s2" }, ResetIndex: 0)).Refused);
        Assert.NotNull(Apply(new AclBootstrapCommand(_token with { AccessorId = "a2", SecretId = "s2" }, ResetIndex: 7)).Refused);
        Assert.Null(_store.Current.AclTokenBySecret("s2"));
        Assert.Equal(1UL, _store.Current.AclBootstrapIndex);
        Assert.Null(Apply(new AclBootstrapCommand(_token with { AccessorId = "a2", SecretId = "s2" }, ResetIndex: 1)).Refused);
        Assert.Equal(4UL, _store.Current.AclBootstrapIndex);
    }

    [Fact]
    public void With_an_auth_method_go_its_rules_and_tokens()
    {
        Apply(new AclSetCommand(new AuthMethodRecord { Name = "m" }));
        Apply(new AclSetCommand(new BindingRuleRecord { Id = "b1", AuthMethod = "m" }));
        Apply(new AclSetCommand(new BindingRuleRecord { Id = "b2", AuthMethod = "other" }));
        Apply(new AclSetCommand(_token));
        Apply(new AclDeleteCommand(CommandType.AclAuthMethodDelete, ["m"]));
        Assert.Equal("b2", Assert.Single(_store.Current.AclBindingRules().Rules).Id);
        Assert.Null(_store.Current.AclTokenBySecret("s1"));
    }

    private StateSnapshot Restore()
    {
        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(_store.Current))
        {
            reader.Feed(piece.Span);
        }

        StateSnapshot restored = reader.Finish();
        Assert.Empty(reader.Skipped);
        return restored;
    }

    /// <summary>Through the bytes of the log, as every replica gets it.</summary>
    private CommandResult Apply(StateCommand command)
    {
        CommandResult result = _store.Apply(++_index, StateCommand.Decode(command.Encode()));
        _store.Publish();
        return result;
    }
}
