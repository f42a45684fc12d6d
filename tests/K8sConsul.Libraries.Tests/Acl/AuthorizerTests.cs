namespace K8sConsul.Acl.Tests;

public sealed class AuthorizerTests
{
    [Theory]
    [InlineData("a", AclAccess.Write)]
    [InlineData("ab", AclAccess.Read)]
    [InlineData("app/x", AclAccess.Read)]
    [InlineData("app/secret", AclAccess.Deny)]
    [InlineData("app/secret/y", AclAccess.Deny)]
    [InlineData("other", AclAccess.Read)]
    public void The_rule_for_a_name_wins_else_the_longest_prefix(string key, AclAccess granted)
    {
        Authorizer authorizer = Of("""
            key "a" { policy = "write" }
            key_prefix "" { policy = "read" }
            key_prefix "app/secret" { policy = "deny" }
            """);
        Assert.Equal(granted >= AclAccess.Write, authorizer.May(AclAccess.Write, AclResource.Key, key));
        Assert.Equal(granted >= AclAccess.Read, authorizer.May(AclAccess.Read, AclResource.Key, key));
    }

    [Theory]
    [InlineData("""key_prefix "a/" { policy = "write" }""", "a/", true)]
    [InlineData("""key_prefix "a/" { policy = "write" }""", "a/b/", true)]
    [InlineData("""key_prefix "a/" { policy = "write" }""", "a", false)]
    [InlineData("""key_prefix "" { policy = "write" } key "a/b/c" { policy = "read" }""", "a/", false)]
    [InlineData("""key_prefix "" { policy = "write" } key "a/b/c" { policy = "read" }""", "b/", true)]
    [InlineData("""key "a/" { policy = "write" }""", "a/", false)]
    public void A_tree_is_written_only_by_who_may_write_all_of_it(string rules, string prefix, bool expected) =>
        Assert.Equal(expected, Of(rules).MayBelow(AclAccess.Write, AclResource.Key, prefix));

    [Fact]
    public void The_default_policy_never_opens_access_control_itself()
    {
        var open = Authorizer.Compile([], allowsByDefault: true, "x");
        Assert.True(open.May(AclAccess.Write, AclResource.Operator));
        Assert.False(open.May(AclAccess.Read, AclResource.Acl));
        Assert.True(Authorizer.Unlimited.May(AclAccess.Write, AclResource.Acl));
    }

    [Fact]
    public void A_service_identity_registers_itself_and_finds_others()
    {
        var web = Authorizer.Compile(Identities.Service("web"), allowsByDefault: false, "x");
        Assert.True(web.May(AclAccess.Write, AclResource.Service, "web"));
        Assert.True(web.May(AclAccess.Write, AclResource.Service, "web-sidecar-proxy"));
        Assert.True(web.May(AclAccess.Read, AclResource.Service, "db"));
        Assert.False(web.May(AclAccess.Write, AclResource.Service, "db"));
        Assert.True(web.May(AclAccess.Read, AclResource.Node, "n"));
        Assert.False(web.May(AclAccess.Write, AclResource.Node, "n"));
        Assert.False(web.May(AclAccess.Read, AclResource.Key, "k"));
    }

    [Theory]
    [InlineData("""operator = "write" """, true, true)]
    [InlineData("""operator = "write" peering = "deny" """, true, false)]
    [InlineData("""operator = "write" mesh = "read" """, false, true)]
    [InlineData("""operator = "deny" peering = "write" """, false, true)]
    public void Mesh_and_peering_fall_back_to_operator(string rules, bool writesMesh, bool writesPeering)
    {
        Assert.Equal(writesMesh, Of(rules).May(AclAccess.Write, AclResource.Mesh));
        Assert.Equal(writesPeering, Of(rules).May(AclAccess.Write, AclResource.Peering));
    }

    /// <summary>The compiled rules against a look at every rule for every question.</summary>
    [Fact]
    [Searched]
    public void Compiled_rules_answer_as_a_slow_look_at_each_of_them()
    {
        var random = new Random(FreshSeed.Or(20261223));
        for (int round = 0; round < 2000; round++)
        {
            AclRule[] rules = [.. Enumerable.Range(0, random.Next(9)).Select(_ => new AclRule(
                random.Next(2) == 0 ? AclResource.Key : AclResource.Node, random.Next(2) == 0, Name(random), (AclAccess)random.Next(4)))];
            bool allows = random.Next(2) == 0;
            var authorizer = new Authorizer(rules.Chunk(random.Next(1, 9)).Select(policy => new RuleSet(policy)), allows, "x");
            string[] names = [.. Enumerable.Range(0, 12).Select(_ => Name(random))];
            foreach (string name in names)
            {
                AclAccess expected = Slow(rules, allows, name);
                foreach (AclAccess access in new[] { AclAccess.Read, AclAccess.List, AclAccess.Write })
                {
                    Assert.Equal(expected >= access, authorizer.May(access, AclResource.Key, name));
                    if (authorizer.MayAll(access, AclResource.Key))
                    {
                        Assert.True(expected >= access);
                    }

                    // No rule has a "z": it stands for all names that only a prefix rule matches.
                    IEnumerable<string> below = rules.Select(r => r.Name).Append(name).SelectMany(n => new[] { n, n + "z" })
                        .Where(n => n.StartsWith(name, StringComparison.Ordinal));
                    Assert.Equal(below.All(n => Slow(rules, allows, n) >= access), authorizer.MayBelow(access, AclResource.Key, name));
                }
            }
        }
    }

    private static AclAccess Slow(AclRule[] rules, bool allowsByDefault, string name)
    {
        AclRule[] about = [.. rules.Where(r => r.Resource == AclResource.Key && (r.IsPrefix ? name.StartsWith(r.Name, StringComparison.Ordinal) : r.Name == name))];
        AclRule[] best = [.. about.Where(r => !r.IsPrefix)];
        if (best.Length == 0 && about.Length > 0)
        {
            int longest = about.Max(r => r.Name.Length);
            best = [.. about.Where(r => r.Name.Length == longest)];
        }

        return best.Length == 0 ? (allowsByDefault ? AclAccess.Write : AclAccess.Deny)
            : best.Any(r => r.Access == AclAccess.Deny) ? AclAccess.Deny
            : best.Max(r => r.Access);
    }

    private static string Name(Random random) => string.Concat(Enumerable.Range(0, random.Next(4)).Select(_ => (char)('a' + random.Next(2))));

    private static Authorizer Of(string rules)
    {
        Assert.True(RuleText.TryParse(rules, out IReadOnlyList<AclRule> read, out string error), error);
        return Authorizer.Compile(read, allowsByDefault: false, "x");
    }
}
