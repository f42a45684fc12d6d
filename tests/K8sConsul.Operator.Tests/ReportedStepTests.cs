using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

public sealed class ReportedStepTests
{
    [Theory]
    [InlineData(true, Operations.Restart)]
    [InlineData(false, "")]
    public void A_step_that_tidies_up_does_not_hide_a_restart_that_is_still_to_come(bool isOutdated, string operation)
    {
        var plan = ClusterPlan.Of(new Wanted { Replicas = 1 }, OneServer(isOutdated), new ObservedStages());

        Assert.IsType<SetMinQuorum>(plan.Step);
        Assert.Equal(operation, plan.ReportedStep.Operation);
    }

    [Fact]
    public void Waiting_changes_have_one_order_whichever_reconciler_reports_first()
    {
        var wanted = new Wanted { Replicas = 1, Stages = new Stages(AccessStage.On, TlsStage.Certificates, GossipStage.Off) };

        ClusterPlan plan = ClusterPlan.Of(wanted, OneServer(isOutdated: true), new ObservedStages())
            .WaitingFor(new Wait(Operations.ExpandVolumes, "a volume grows"))
            .WaitingFor(new Wait(Operations.ChangeGossip, "the key changes"));

        Assert.Equal(
            [Operations.ChangeAcl, Operations.ChangeGossip, Operations.ChangeTls, Operations.Restart, Operations.ExpandVolumes],
            plan.Waiting.Select(change => change.Operation));
    }

    private static Observed OneServer(bool isOutdated) => new()
    {
        IsBootstrapped = true,
        Replicas = 1,
        Pods = [new ServerPod { IsReady = true, IsOutdated = isOutdated }],
        Consensus = new Consensus(),
    };
}
