using K8sConsul.Entities;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

public sealed class NamespaceSelectorTests
{
    /// <summary>Selectors, each with a part of its error or null. <see cref="WebhookTests"/> checks them against an API server.</summary>
    public static TheoryData<string, string?> Selectors { get; } = new()
    {
        { "", null },
        { "matchLabels: {Team_1.x: A-b_c.9, example.com/tier: ''}", null },
        { $"matchLabels: {{{new string('p', 253)}/{new string('k', 63)}: {new string('v', 63)}}}", null },
        { "matchExpressions: [{key: a, operator: NotIn, values: [b, '']}, {key: a, operator: Exists, values: []}]", null },
        { "matchLabels: {'a b': c}", "\"a b\" is not a label key" },
        { "matchLabels: {'': c}", "not a label key" },
        { "matchLabels: {/a: c}", "not a label key" },
        { "matchLabels: {a/: c}", "not a label key" },
        { "matchLabels: {a/b/c: d}", "not a label key" },
        { "matchLabels: {Example.com/a: b}", "not a label key" },
        { "matchLabels: {a..com/a: b}", "not a label key" },
        { "matchLabels: {a-.com/a: b}", "not a label key" },
        { "matchLabels: {\"a\\n/b\": c}", "not a label key" },
        { $"matchLabels: {{{new string('k', 64)}: a}}", "not a label key" },
        { $"matchLabels: {{{new string('p', 254)}/a: b}}", "not a label key" },
        { "matchLabels: {a: 'shop-*'}", "\"shop-*\" is not a label value" },
        { "matchLabels: {a: _b}", "not a label value" },
        { "matchLabels: {a: b/c}", "not a label value" },
        { "matchLabels: {a: büro}", "not a label value" },
        { $"matchLabels: {{a: {new string('v', 64)}}}", "...\" is not a label value" },
        { "matchExpressions: [{key: a, operator: In, values: [b, 'c,d']}]", "\"c,d\" is not a label value" },
        { "matchExpressions: [{key: a, operator: In}]", "In needs values" },
        { "matchExpressions: [{key: a, operator: NotIn, values: []}]", "NotIn needs values" },
        { "matchExpressions: [{key: a, operator: Exists, values: [b]}]", "Exists takes no values" },
        { "matchExpressions: [{key: a, operator: DoesNotExist, values: ['']}]", "DoesNotExist takes no values" },
    };

    /// <summary>The only kind of invalid selector that the CRD accepts.</summary>
    internal static string TooLarge { get; } =
        $"matchExpressions: [{{key: team, operator: In, values: [{string.Join(',', Enumerable.Repeat('b', 1001))}]}}]";

    [Theory]
    [MemberData(nameof(Selectors))]
    public void A_selector_follows_the_rules_of_Kubernetes(string selector, string? error)
    {
        string? found = NamespaceSelector.WhyInvalid(MeshWith(selector));
        if (error is null)
        {
            Assert.Null(found);
        }
        else
        {
            Assert.Contains(error, found, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(100, 10, true)]
    [InlineData(101, 1, false)]
    [InlineData(2, 501, false)]
    public void A_selector_has_a_bounded_size(int expressions, int valuesOfEach, bool isValid)
    {
        var expression = new LabelRequirementSpec { Key = "a", Operator = "In", Values = [.. Enumerable.Repeat("b", valuesOfEach)] };
        MeshSpec mesh = MeshWith("");
        mesh.NamespaceSelector!.MatchExpressions = [.. Enumerable.Repeat(expression, expressions)];
        Assert.Equal(isValid, NamespaceSelector.WhyInvalid(mesh) is null);
    }

    [Fact]
    public void A_selector_that_is_not_in_use_is_no_fault()
    {
        MeshSpec mesh = MeshWith("matchLabels: {'a b': c}");
        mesh.InjectByDefault = false;
        Assert.Null(NamespaceSelector.WhyInvalid(mesh));
    }

    internal static MeshSpec MeshWith(string selector)
    {
        string mesh = $"enabled: true, injectByDefault: true, namespaceSelector: {{{selector}}}";
        return Yaml.To<ConsulCluster>($"spec: {{mesh: {{{mesh}}}}}").Spec.Mesh!;
    }
}
