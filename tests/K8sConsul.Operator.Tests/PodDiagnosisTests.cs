using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests;

public sealed class PodDiagnosisTests
{
    [Theory]
    [InlineData("consul-server-0", true, 120, true)]
    [InlineData("consul-server-0", true, 119, false)]
    [InlineData("consul-server-1", true, 120, false)]
    [InlineData("consul-server-1", false, 120, true)]
    public void A_server_that_runs_without_joining_is_told_to_replace_its_kept_volume(
        string peer, bool isHealthy, int seconds, bool isAdvised)
    {
        V1Pod pod = Yaml.To<V1Pod>("""
            metadata: {name: consul-server-1, creationTimestamp: "1970-01-01T00:00:00Z"}
            spec: {nodeName: node1}
            status: {phase: Running, containerStatuses: [{name: consul, state: {running: {startedAt: "1970-01-01T00:00:00Z"}}}]}
            """);
        var state = new ClusterState
        {
            Layout = new ClusterLayout(new ConsulCluster { Metadata = new V1ObjectMeta { Name = "consul" } }, "consul"),
            Now = DateTime.UnixEpoch.AddSeconds(seconds),
            ServerPods = [pod],
            Claims = [new V1PersistentVolumeClaim { Metadata = new V1ObjectMeta { Name = "data-consul-server-1", Uid = "claim" } }],
            Observed = new Observed { Consensus = new Consensus { Peers = [new Peer { Name = peer, IsHealthy = isHealthy }] } },
        };

        string diagnosis = PodDiagnosis.OfServers(state) ?? "";

        Assert.Equal(isAdvised, diagnosis.EndsWith("k8sconsul.io/replace-server=consul-server-1:claim", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("other", null, 14, false)]
    [InlineData("other", null, 15, true)]
    [InlineData("selected-node", null, 119, false)]
    [InlineData("selected-node", "volume", 119, false)]
    [InlineData("selected-node", null, 120, true)]
    [InlineData("storage-provisioner", null, 119, false)]
    [InlineData("storage-provisioner", "volume", 15, true)]
    [InlineData("storage-provisioner", null, 120, true)]
    public void A_pod_without_a_node_has_more_time_while_its_volume_is_provisioned(
        string annotation, string? volume, int ageSeconds, bool isReported)
    {
        DateTime created = DateTime.UnixEpoch;
        var cluster = new ConsulCluster { Metadata = new V1ObjectMeta { Name = "consul", NamespaceProperty = "default", Uid = "uid" } };
        var pod = new V1Pod { Metadata = new V1ObjectMeta { Name = "consul-server-0", CreationTimestamp = created }, Spec = new() };
        var claim = new V1PersistentVolumeClaim
        {
            Metadata = new V1ObjectMeta
            {
                Name = "data-consul-server-0",
                Uid = "claim",
                CreationTimestamp = created,
                Annotations = new Dictionary<string, string> { ["volume.kubernetes.io/" + annotation] = "value" },
            },
            Spec = new V1PersistentVolumeClaimSpec { VolumeName = volume },
        };
        var state = new ClusterState
        {
            Layout = new ClusterLayout(cluster, "consul"),
            Now = created.AddSeconds(ageSeconds),
            Claims = [claim],
        };

        Assert.Equal(isReported, PodDiagnosis.Of(pod, state) is not null);
    }
}
