using K8sConsul.Operator.Reconcilers;
using K8sConsul.Outcomes;

namespace K8sConsul.Operator.Tests.Reconciliation;

public sealed class ControllerHealthTests
{
    [Theory]
    [InlineData("registrator-source", true, "RegistratorFailing")]
    [InlineData("registrator-silent", true, "RegistratorFailing")]
    [InlineData("service-sync", true, "ServiceSyncFailing")]
    [InlineData("registrator-source", false, null)]
    [InlineData("dns-forwarding", true, null)]
    [InlineData("upstream", true, null)]
    public void Only_a_failing_registrator_or_service_sync_degrades_the_cluster(string name, bool degrades, string? reason) =>
        Assert.Equal(reason, ControllerHealth.Failing(new Assessment { Findings = [new PartFinding(name, Degrades: degrades)] })?.Reason);

    [Fact]
    public void A_sync_with_a_weak_token_gives_a_notice_that_hides_no_failure()
    {
        var weak = new PartFinding("service-sync", Degrades: false);
        var strong = new PartFinding("registration", Degrades: true);

        Assert.True(ControllerHealth.Failing(new Assessment { Findings = [weak] })!.IsNotice);
        Assert.False(ControllerHealth.Failing(new Assessment { Findings = [weak, strong] })!.IsNotice);
    }

    [Fact]
    public void No_controller_is_blamed_in_the_first_minute_of_a_leader()
    {
        var assessment = new Assessment(Settling: true) { Findings = [new PartFinding("registration", Degrades: true)] };

        Assert.Null(ControllerHealth.Failing(assessment));
    }

    [Theory]
    [InlineData("b a b", "a, b: It fails.")]
    [InlineData("a b c d e f", "a, b, c, d, e and others: It fails.")]
    public void The_message_begins_with_the_nodes(string nodes, string expected)
    {
        var finding = new PartFinding("registration", Degrades: true, Summary: "It fails.")
        {
            Cases = [.. nodes.Split(' ').Select(static node => new FindingCase(Node: node))],
        };

        Assert.StartsWith(expected, ControllerHealth.Failing(new Assessment { Findings = [finding] })!.Message, StringComparison.Ordinal);
    }
}
