using System.Collections.Immutable;
using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Kubernetes.Resources;

namespace K8sConsul.Agent.Tests.Membership.AutoJoin;

public sealed class KubernetesQueryTests
{
    [Theory]
    [InlineData("Running", "10.0.0.1", null, false, "10.0.0.1")]
    [InlineData("Pending", "10.0.0.1", null, false, "10.0.0.1")]
    [InlineData("Pending", "", null, false, "")]
    [InlineData("Failed", "10.0.0.1", null, false, "")]
    [InlineData("Succeeded", "10.0.0.1", null, false, "")]
    [InlineData("Running", "fd00::1", null, false, "fd00::1")]
    [InlineData("Running", "fd00::1", "9301", false, "[fd00::1]:9301")]
    [InlineData("Running", "10.0.0.1", "serf", false, "10.0.0.1:8301")]
    [InlineData("Running", "10.0.0.1", "serf", true, "10.1.0.1:7301")]
    [InlineData("Running", "10.0.0.1", "other", true, "10.1.0.1")]
    public void Pods_have_addresses_to_join(string phase, string address, string? port, bool hostNetwork, string expected)
    {
        var pod = new Pod
        {
            Metadata = new ObjectMeta { Annotations = port is null ? null : ImmutableSortedDictionary<string, string>.Empty.Add("consul.hashicorp.com/auto-join-port", port) },
            Spec = new PodSpec { Containers = [new Container(), new Container { Ports = [new ContainerPort { Name = "serf", Port = 8301, HostPort = 7301 }] }] },
            Status = new PodStatus { Phase = phase, PodIP = address, HostIP = "10.1.0.1" },
        };
        Assert.Equal(expected, string.Join(' ', KubernetesQuery.AddressesOf([pod], hostNetwork)));
    }

    [Fact]
    public void A_terminating_pod_is_not_joined()
    {
        var pod = new Pod
        {
            Metadata = new ObjectMeta { DeletionTimestamp = "2026-01-01T00:00:00Z" },
            Status = new PodStatus { Phase = "Running", PodIP = "10.0.0.1" },
        };
        Assert.Empty(KubernetesQuery.AddressesOf([pod], hostNetwork: false));
    }

    [Fact]
    public void A_misspelt_selector_does_not_select_everything()
    {
        var arguments = new Dictionary<string, string>(StringComparer.Ordinal) { ["provider"] = "k8s", ["label-selector"] = "a=b" };
        Assert.StartsWith("label-selector: unknown key; those of k8s are provider, namespace, label_selector", KubernetesQuery.FindError(arguments));
        Assert.True(arguments.Remove("label-selector"));
        Assert.Null(KubernetesQuery.FindError(arguments));
    }
}
