namespace K8sConsul.Operator.Tests.Reconciliation;

[CiTier]
public sealed class OldImageTests
{
    [Fact]
    public async Task External_checks_that_the_image_ignores_are_reported()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}");
        cluster.Consul.ServersWithoutRelease.Add("consul-server-0");
        await cluster.ReconcileAsync();
        Assert.Equal("True", cluster.Condition("SpecApplied").Status);

        await cluster.ChangeAndSettleAsync("externalChecks: {enabled: true}");
        Assert.Equal(("Ready", "ImageTooOld"), (cluster.Status.Phase, cluster.Condition("SpecApplied").Reason));
        await cluster.AssertWarnsAsync("ImageTooOld", "externalChecks");

        cluster.Consul.ServersWithoutRelease.Clear();
        await cluster.ReconcileAsync();
        Assert.Equal("True", cluster.Condition("SpecApplied").Status);
    }
}
