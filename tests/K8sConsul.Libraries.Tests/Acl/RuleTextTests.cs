namespace K8sConsul.Acl.Tests;

public sealed class RuleTextTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("""key_prefix "a/" { policy = "read" }""", "Key a/* Read")]
    [InlineData("""key "a" { policy = "list" }""", "Key a List")]
    [InlineData("""{"key_prefix":{"a/":{"policy":"write"},"":{"policy":"deny"}}}""", "Key a/* Write|Key * Deny")]
    [InlineData("""operator = "read"  acl = "write"  keyring = "deny" """, "Operator * Read|Acl * Write|Keyring * Deny")]
    [InlineData("""{"operator":"read"}""", "Operator * Read")]
    [InlineData("""service "web" { policy = "write" }""", "Service web Write|Intention web Read")]
    [InlineData("""service_prefix "" { policy = "read" intentions = "write" }""", "Service * Read|Intention * Write")]
    [InlineData("""service "x" { policy = "deny" }""", "Service x Deny|Intention x Deny")]
    [InlineData("""node "n" { policy = "read" } node "m" { policy = "write" }""", "Node n Read|Node m Write")]
    [InlineData("""identity_prefix "" { policy = "read" } mesh = "write" agent "a" { policy = "read" }""", "Mesh * Write|Agent a Read")]
    [InlineData("""key "A" { policy = "write" } Key_Prefix "B" { POLICY = "Deny" }""", "Key A Write|Key B* Deny")]
    [InlineData("""{"KEY":[{"a":[{"Policy":"deny"}]}],"KEY":{"a":{"policy":"read"}},"Peering":"READ"}""",
        "Key a Deny|Key a Read|Peering * Read")]
    [InlineData("""key "a" { policy = "read" } key = { "b" = { policy = "deny" } }""", "Key a Read|Key b Deny")]
    [InlineData("""operator = "" service "a" { policy = "read" intentions = "" }""", "Service a Read|Intention a Read")]
    [InlineData("""{"key":null,"acl":"read","acl":"read"}""", "Acl * Read")]
    public void Rules_are_read_from_HCL_and_JSON(string text, string expected)
    {
        Assert.True(RuleText.TryParse(text, out IReadOnlyList<AclRule> rules, out string error), error);
        Assert.Equal(expected, string.Join('|', rules.Select(r => $"{r.Resource} {r.Name}{(r.IsPrefix ? "*" : "")} {r.Access}")));
    }

    [Theory]
    [InlineData("""key_prefix "a/" { """, "Failed to parse ACL rules: At 1:20: object expected closing RBRACE got: EOF")]
    [InlineData("""key_prefix "a/" { policy = "rea" }""", "Invalid key_prefix policy for \"a/\": \"rea\"")]
    [InlineData("""node "a" { policy = "list" }""", "Invalid node policy for \"a\": \"list\"")]
    [InlineData("""key "a" { }""", "Invalid key policy for \"a\": none is given")]
    [InlineData("""key "a" { policy = 3 }""", "Invalid key policy for \"a\": int")]
    [InlineData("""operator = "list" """, "Invalid operator policy: \"list\"")]
    [InlineData("""service "a" { policy = "read" intentions = "x" }""", "Invalid service intentions policy for \"a\": \"x\"")]
    public void A_mistake_is_told_with_its_place(string text, string expected)
    {
        Assert.False(RuleText.TryParse(text, out _, out string error));
        Assert.Equal(expected, error);
    }

    [Theory]
    [InlineData("""key_prefix = "deny" """, PolicyProblemSeverity.Error)]
    [InlineData("""key_prefix = ["a"]""", PolicyProblemSeverity.Error)]
    [InlineData("""key_prefx "a" { policy = "deny" }""", PolicyProblemSeverity.Error)]
    [InlineData("""namespace "default" { key "a" { policy = "deny" } }""", PolicyProblemSeverity.Error)]
    [InlineData("""key "a" { policy = "read" key "b" { policy = "deny" } }""", PolicyProblemSeverity.Error)]
    [InlineData("""key "a" { policy = "deny" Policy = "write" }""", PolicyProblemSeverity.Error)]
    [InlineData("""operator = "deny" operator = "write" """, PolicyProblemSeverity.Error)]
    [InlineData("""mesh { policy = "read" }""", PolicyProblemSeverity.Error)]
    [InlineData("""identity_prefix "" { policy = "read" }""", PolicyProblemSeverity.Warning)]
    [InlineData("""service "a" { policy = "read" intention = "write" }""", PolicyProblemSeverity.Warning)]
    public void A_part_without_effect_is_reported_and_a_stored_policy_keeps_its_other_rules(string part, PolicyProblemSeverity severity)
    {
        string text = part + "\nnode \"n\" { policy = \"read\" }";
        ParsedPolicy stored = RuleText.Read(text);
        Assert.Equal(severity, Assert.Single(stored.Problems).Severity);
        Assert.Contains(AclRule.One(AclResource.Node, "n", AclAccess.Read), stored.Rules);
        Assert.Equal(severity == PolicyProblemSeverity.Warning, RuleText.TryParse(text, out _, out _));
    }

    [Fact]
    public void The_size_limit_applies_only_to_new_policies()
    {
        string text = "acl = \"read\"".PadRight(RuleText.BytesMax + 1);
        Assert.True(RuleText.TryParse(text[..^1], out _, out _));
        Assert.False(RuleText.TryParse(text, out _, out string error));
        Assert.Contains("too large", error, StringComparison.Ordinal);
        Assert.Single(RuleText.Read(text).Rules);
    }

    [Fact]
    public void Labels_cannot_overflow_the_stack() => Assert.Equal(
        PolicyProblemSeverity.Fatal, Assert.Single(RuleText.Read(string.Concat(Enumerable.Repeat("a ", 50_000)) + "{}").Problems).Severity);

    [Fact]
    [Searched]
    public void No_accepted_text_loses_a_deny()
    {
        var random = new Random(FreshSeed.Or(26));
        string[] keys = ["key", "Key_Prefix", "service", "policy", "Policy", "intentions", "operator", "a"];
        int denials = 0;
        for (int round = 0; round < 5000; round++)
        {
            bool isJson = round % 2 == 0;
            string text = isJson ? $"{{{Members(":", 3)}}}" : Members("=", 3);
            _ = RuleText.Read(text.Remove(random.Next(text.Length), 1));
            if (RuleText.TryParse(text, out IReadOnlyList<AclRule> rules, out _) && text.Contains("deny", StringComparison.Ordinal))
            {
                Assert.True(rules.Any(rule => rule.Access == AclAccess.Deny), text);
                denials++;
            }
        }

        SeedCoverage.Require(denials > 50, $"only {denials} texts with a deny were accepted");

        string Members(string sign, int depth) => string.Join(
            ',', Enumerable.Range(0, random.Next(1, 3)).Select(_ => $"\"{keys[random.Next(keys.Length)]}\"{sign}{Value(sign, depth - 1)}"));

        string Value(string sign, int depth) => random.Next(depth == 0 ? 2 : 6) switch
        {
            0 => "\"deny\"",
            1 => "\"read\"",
            2 => $"[{Value(sign, depth)}]",
            _ => $"{{{Members(sign, depth)}}}",
        };
    }

    [Fact]
    public void Old_rules_become_rules_for_prefixes()
    {
        Assert.True(LegacyRules.TryTranslate("""key "a" { policy = "write" } operator="read" service "" { policy = "read" }""", out string rules, out _));
        Assert.Equal("key_prefix \"a\" {\n  policy = \"write\"\n}\n\noperator = \"read\"\n\nservice_prefix \"\" {\n  policy = \"read\"\n}", rules);
        Assert.True(RuleText.TryParse(rules, out IReadOnlyList<AclRule> read, out _));
        Assert.Equal(4, read.Count);
    }

    [Fact]
    public void Old_rules_grant_what_their_translation_grants()
    {
        const string Old = """key "a" { policy = "write" } operator="read" service "s" { policy = "read" } keyring = "read" """;
        Assert.True(LegacyRules.TryTranslate(Old, out string translated, out _));
        Assert.True(RuleText.TryParse(translated, out IReadOnlyList<AclRule> expected, out _));
        Assert.True(LegacyRules.TryParse(Old, out IReadOnlyList<AclRule> rules, out _));
        Assert.Equal(expected, rules);
    }

    /// <summary>There were no such lines before Consul 1.4, and 1.8.7 passes over them.</summary>
    [Fact]
    public void Old_rules_grant_nothing_by_newer_words()
    {
        Assert.True(LegacyRules.TryParse("""acl = "write" key_prefix "a" { policy = "write" }""", out IReadOnlyList<AclRule> rules, out _));
        Assert.Empty(rules);
        Assert.False(LegacyRules.TryParse("""key "a" { policy = "zz" }""", out _, out string error));
        Assert.Equal("Invalid key policy for \"a\": \"zz\"", error);
    }
}
