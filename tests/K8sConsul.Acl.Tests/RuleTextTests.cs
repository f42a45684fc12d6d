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
