using System.Text.RegularExpressions;

namespace K8sConsul.Acl.Tests;

/// <summary>The manual's page on the rule language says what the parser and the authorizer do.</summary>
public sealed partial class RulesPageTests
{
    private static readonly string _page = File.ReadAllText(Checkout.File("docs/reference/acl-rules.md"));

    [Fact]
    public void Every_example_has_rules_and_no_problem()
    {
        ParsedPolicy[] policies = [.. Example().Matches(_page).Select(static example => RuleText.Read(example.Groups["rules"].Value))];

        Assert.NotEmpty(policies);
        Assert.All(policies, static policy => Assert.NotEmpty(policy.Rules));
        Assert.All(policies, static policy => Assert.Empty(policy.Problems));
    }

    [Fact]
    public void Each_decision_follows_from_the_example_above_it()
    {
        MatchCollection rows = Decision().Matches(_page);

        Assert.NotEmpty(rows);
        Assert.All(rows, static row =>
        {
            string rules = Example().Matches(_page[..row.Index])[^1].Groups["rules"].Value;
            var authorizer = Authorizer.Compile(RuleText.Read(rules).Rules, allowsByDefault: false, "reader");
            AclAccess access = Enum.Parse<AclAccess>(row.Groups["access"].Value, ignoreCase: true);
            AclResource resource = Enum.Parse<AclResource>(row.Groups["resource"].Value, ignoreCase: true);
            Assert.Equal(row.Groups["result"].Value, authorizer.May(access, resource, row.Groups["name"].Value) ? "allowed" : "denied");
        });
    }

    [Fact]
    public void Each_mistake_is_refused_or_gets_a_warning_as_the_page_says()
    {
        MatchCollection rows = Mistake().Matches(_page);

        Assert.NotEmpty(rows);
        Assert.All(rows, static row =>
        {
            PolicyProblem problem = Assert.Single(RuleText.Read(row.Groups["rules"].Value).Problems);
            bool isRefused = row.Groups["result"].Value == "refused";
            Assert.Equal(isRefused ? PolicyProblemSeverity.Error : PolicyProblemSeverity.Warning, problem.Severity);
        });
    }

    /// <summary>Intentions have no keyword of their own: they are an attribute of a service's rule.</summary>
    [Fact]
    public void Every_resource_has_a_row() =>
        Assert.All(
            Enum.GetValues<AclResource>().Except([AclResource.Intention]),
            static resource => Assert.Contains($"\n| `{resource}` |", _page, StringComparison.OrdinalIgnoreCase));

    [GeneratedRegex("```(hcl|json)\n(?<rules>[^`]*)```", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Example();

    [GeneratedRegex(
        @"\n\| `(?<resource>\w+):(?<access>\w+)` \| (`(?<name>[^`]+)` )?\| (?<result>\w+)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Decision();

    [GeneratedRegex(@"\| `(?<rules>[^`]+)` \| (?<result>refused|stored)", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Mistake();
}
