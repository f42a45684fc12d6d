using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Injection;

namespace K8sConsul.Operator.Tests.Reconciliation;

[CiTier]
public sealed class QuotaTests
{
    [Fact]
    public async Task The_API_server_admits_servers_and_agents_under_a_LimitRange()
    {
        using TestCluster cluster = await TestCluster.CreateAsync("servers: {replicas: 1}");
        await cluster.CreateAsync(NamespacePolicies.LimitRanges, """
            metadata: {name: team}
            spec: {limits: [{type: Container, min: {cpu: 60m}, max: {cpu: '1', memory: 200Mi}, maxLimitRequestRatio: {cpu: '4'}}]}
            """);

        await cluster.SettleAsync();

        Assert.True((await cluster.ListAsync(KubeResources.Pods)).Count > 1);
        await cluster.AssertWarnsAsync("ResourcesChanged", "consul/limits.memory is 200Mi instead of 512Mi");
    }

    [Fact]
    public async Task A_new_quota_changes_the_servers_only_when_one_is_missing_and_its_removal_changes_nothing()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}, agents: {enabled: false}");
        await SetPodsAsync(1);
        await cluster.CreateAsync(NamespacePolicies.Quotas, "{metadata: {name: team}, spec: {hard: {limits.cpu: '4'}}}");
        Assert.False(await HasCpuLimitAsync());

        await SetPodsAsync(0);
        Assert.True(await HasCpuLimitAsync());

        await cluster.DeleteAsync(NamespacePolicies.Quotas, "team");
        Assert.True(await HasCpuLimitAsync());

        Task<V1StatefulSet> SetPodsAsync(int count) => cluster.PatchAsync(
            KubeResources.StatefulSets,
            "consul-server",
            $"status: {{replicas: {count}, readyReplicas: 0, availableReplicas: 0, currentReplicas: 0, updatedReplicas: 0}}",
            "status");

        async Task<bool> HasCpuLimitAsync()
        {
            await cluster.ReconcileAsync();
            return (await cluster.ServerTemplateAsync()).Spec.Containers[0].Resources.Limits.ContainsKey("cpu");
        }
    }
}
