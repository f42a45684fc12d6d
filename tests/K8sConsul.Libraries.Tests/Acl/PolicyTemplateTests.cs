namespace K8sConsul.Acl.Tests;

public sealed class PolicyTemplateTests
{
    [Theory]
    [InlineData("builtin/dns", "", "Node * Read|Service * Read|Intention * Read|Query * Read")]
    [InlineData("builtin/node", "n1", "Node n1 Write|Service * Read|Intention * Read")]
    [InlineData("builtin/nomad-client", "", "Agent * Read|Node * Read|Service * Write|Intention * Read|Key * Read")]
    [InlineData("builtin/nomad-server", "", "Acl * Write|Agent * Read|Node * Read|Service * Write|Intention * Read")]
    [InlineData("builtin/service", "web", "Service web Write|Intention web Read|Service web-sidecar-proxy Write|Intention web-sidecar-proxy Read|Service * Read|Intention * Read|Node * Read")]
    public void Each_template_grants_its_rules(string template, string variable, string expected) =>
        Assert.Equal(expected, string.Join('|', PolicyTemplate.RulesOf(template, variable).Select(r => $"{r.Resource} {r.Name}{(r.IsPrefix ? "*" : "")} {r.Access}")));

    [Fact]
    public void All_are_in_the_order_of_their_names() => Assert.Equal(
        ["builtin/api-gateway", "builtin/dns", "builtin/node", "builtin/nomad-client", "builtin/nomad-server", "builtin/service"],
        PolicyTemplate.All.Select(static template => template.Name));

    [Theory]
    [InlineData("builtin/service", "", "templated policy \"builtin/service\" needs the variable Name")]
    [InlineData("builtin/dns", "web", "templated policy \"builtin/dns\" has no variables")]
    [InlineData("builtin/node", "a\" { policy = \"write\" } key_prefix \"", "the variable Name of templated policy \"builtin/node\" must not contain quotes, backslashes, control characters or ${")]
    [InlineData("builtin/node", "a\\", "the variable Name of templated policy \"builtin/node\" must not contain quotes, backslashes, control characters or ${")]
    [InlineData("builtin/node", "a\nb", "the variable Name of templated policy \"builtin/node\" must not contain quotes, backslashes, control characters or ${")]
    [InlineData("builtin/node", "${a", "the variable Name of templated policy \"builtin/node\" must not contain quotes, backslashes, control characters or ${")]
    public void A_wrong_variable_is_refused_and_grants_nothing(string template, string variable, string mistake)
    {
        Assert.Equal(mistake, PolicyTemplate.Find(template)!.FindError(variable));
        Assert.Empty(PolicyTemplate.RulesOf(template, variable));
    }

    [Fact]
    public void A_name_has_at_most_256_characters()
    {
        PolicyTemplate template = PolicyTemplate.Find("builtin/node")!;
        Assert.Null(template.FindError(new string('a', 256)));
        Assert.Equal("the variable Name of templated policy \"builtin/node\" has more than 256 characters", template.FindError(new string('a', 257)));
    }

    [Fact]
    public void An_unknown_template_grants_nothing() => Assert.Empty(PolicyTemplate.RulesOf("builtin/unknown", "gateway"));
}
