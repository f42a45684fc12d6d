using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Gateways;

public sealed class PeeringAddressTests
{
    [Theory]
    [InlineData("expose: PodIP", "", "https://10.0.0.1:8501 https://[fd00::2]:8501")]
    [InlineData("expose: NodePort", "", "https://192.0.2.9:30501")]
    [InlineData("expose: LoadBalancer", "", "")]
    [InlineData("expose: LoadBalancer", "{ip: 192.0.2.1}, {hostname: lb.example}", "https://192.0.2.1:8501 https://lb.example:8501")]
    [InlineData("expose: NodePort, addresses: ['a.example.org:443', 'http://b:80']", "", "https://a.example.org:443 http://b:80")]
    public void Peers_are_given_the_addresses_at_which_the_servers_are_exposed(string peering, string ingress, string expected)
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>($"spec: {{peering: {{{peering}}}}}");
        var layout = new ClusterLayout(cluster, "consul") { Tls = TlsStage.VerifyIncoming };
        V1Service service = Yaml.To<V1Service>(
            $"spec: {{ports: [{{name: https, port: 8501, nodePort: 30501}}]}}\nstatus: {{loadBalancer: {{ingress: [{ingress}]}}}}");
        V1Pod[] servers =
        [
            new() { Status = new() { PodIP = "10.0.0.1", HostIP = "192.0.2.9" } },
            new() { Status = new() { PodIP = "fd00::2", HostIP = "192.0.2.9" } },
            new(),
        ];

        Assert.Equal(expected, string.Join(' ', PeeringObjects.AddressesOf(layout, service, servers)));
    }
}
