using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Credentials;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Tests.Reconciliation;
using static K8sConsul.Operator.Tests.Simulation.Script;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>The operator's part of <c>spec.machines</c>. <see cref="Invariants"/> are checked at every step.</summary>
public sealed class MachinesTests
{
    private const string Service = "consul-machines";
    private const string Named = "machines: {enabled: true, address: join.example.org}";

    [Fact]
    public async Task The_Service_reaches_no_server_before_that_server_is_secured()
    {
        await using World world = await StartAsync("gossip: {encryption: false}");

        world.Change($"{Secured}, gossip: {{encryption: true}}, {Named}");
        await world.RunUntilAsync(() =>
        {
            Assert.All(Exposed(world).Select(static pod => pod.Process).OfType<ConsulProcess>(), static server =>
                Assert.Equal((TlsStage.VerifyIncoming, GossipStage.On, "deny"), (server.Tls, server.Gossip, server.AclPolicy)));
            return Exposed(world).Count(static pod => pod.Works) == 3;
        });

        AssertAccepts(world, "join.example.org");
    }

    [Fact]
    public async Task Servers_wait_for_the_load_balancer_keep_its_address_and_close_again()
    {
        await using World world = await StartAsync(Secured);
        string[] revisions = Revisions(world);

        world.Change("machines: {enabled: true, expose: LoadBalancer}");
        await RunAsync(world, minutes: 2);
        Assert.Equal(revisions, Revisions(world));
        Assert.Contains($"until the Service {Service} has an address", world.Cluster.Status!.Message, StringComparison.Ordinal);

        SetIngress(world, "[{hostname: lb.example.org}]");
        await SettleAsync(world);
        AssertAccepts(world, "lb.example.org");

        SetIngress(world, "[]");
        await SettleAsync(world);
        AssertAccepts(world, "lb.example.org");

        world.Change("machines: null");
        await SettleAsync(world);
        Assert.Null(world.Api.Find(KubeResources.Services, Service));
        Assert.Null(world.Cluster.Status!.Machines);
        Assert.All(world.ServerPods, pod => Assert.False(world.ConfigurationOf(pod.Content.Spec)!.ContainsKey("auto_encrypt")));
    }

    [Theory]
    [InlineData("tls: {mode: 'off'}", "machines needs TLS")]
    [InlineData("tls: {verify: false}", "machines needs TLS")]
    [InlineData("acl: {defaultPolicy: allow}", "machines needs acl.enabled")]
    [InlineData("gossip: {encryption: false}", "machines needs gossip.encryption")]
    [InlineData("federation: {expose: PodIP, primaryDatacenter: dc0}", "a secondary datacenter")]
    [InlineData("machines: {address: 'join.example.org:8300'}", "without a port")]
    [InlineData("machines: {address: 'provider=aws'}", "machines.address")]
    public async Task A_change_that_machines_cannot_have_reaches_no_server(string change, string message)
    {
        await using World world = await StartAsync($"{Secured}, {Named}");
        string[] revisions = Revisions(world);

        world.Change(change);
        await RunAsync(world, minutes: 3);

        AssertDegraded(world, "InvalidSpec", message);
        Assert.Equal(revisions, Revisions(world));
    }

    [Fact]
    public async Task A_machine_with_a_former_CA_verifies_the_servers_at_every_step_and_no_pod_keeps_trusting_that_CA()
    {
        await using World world = await StartAsync($"{Secured}, {Named}");
        List<string> former = [];
        for (int change = 0; change <= CrossCertificates.LinksMax; change++)
        {
            string present = world.SecretEntry("consul-ca-cert", "tls.crt")!;
            former.Add(present);
            HashSet<string> verified = [];
            world.Annotate("rotate-authority", "now");
            await world.RunUntilAsync(() =>
            {
                if (verified.Add(ServerPair(world).Certificate))
                {
                    Assert.All(former.TakeLast(CrossCertificates.LinksMax), ca => Assert.Null(ErrorAt(world, ca)));
                }

                return !world.SecretEntry("consul-server-cert", "ca.crt")!.Contains(present, StringComparison.Ordinal);
            });
            await SettleAsync(world);
        }

        string trusted = world.SecretEntry("consul-server-cert", "ca.crt")!;
        Assert.Single(TlsFiles.SubjectsIn(trusted));
        Assert.Null(ErrorAt(world, trusted));
        Assert.Contains("unknown authority", ErrorAt(world, former[0]), StringComparison.Ordinal);
        Assert.Equal(CrossCertificates.LinksMax, TlsFiles.SubjectsIn(world.SecretEntry("consul-ca-key", "cross.crt")!).Length);
    }

    [Fact]
    public async Task Without_machines_a_new_CA_is_not_linked_to_the_former_one()
    {
        await using World world = await StartAsync(Secured);
        string former = world.SecretEntry("consul-ca-cert", "tls.crt")!;

        world.Annotate("rotate-authority", "now");
        await SettleAsync(world);

        Assert.Contains("unknown authority", ErrorAt(world, former), StringComparison.Ordinal);
        Assert.Null(world.SecretEntry("consul-ca-key", "cross.crt"));
    }

    [Theory]
    [InlineData(99, 2)]
    [InlineData(101, 1)]
    [InlineData(201, 0)]
    public void A_chain_ends_before_a_link_that_expires_too_early(int days, int length)
    {
        var start = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
        IssuedCertificate first = CertificateAuthority.Create(50, [], start);
        IssuedCertificate second = CertificateAuthority.Create(100, [], start);
        IssuedCertificate third = CertificateAuthority.Create(200, [], start);
        string[] links = [CrossCertificates.Create(second, third.Certificate), CrossCertificates.Create(first, second.Certificate)];

        string? chain = CrossCertificates.ChainOf(third.Certificate, links[1] + links[0], start.AddDays(days).UtcDateTime);

        Assert.Equal(string.Concat(links.Take(length)), chain ?? string.Empty);
    }

    private static void AssertAccepts(World world, string address)
    {
        Assert.Equal(address, world.Cluster.Status!.Machines!.Address);
        Assert.Equal(world.ServerPods, Exposed(world));
        Assert.All(world.ServerPods, pod =>
        {
            JsonObject file = world.ConfigurationOf(pod.Content.Spec)!;
            Assert.Equal((address, true), ((string?)file["join_address"], (bool?)file["auto_encrypt"]?["allow_tls"]));
        });
    }

    private static IEnumerable<SimulatedPod> Exposed(World world) => world.Api.Find(KubeResources.Services, Service) is { } service
        ? world.Pods.Where(pod => service.Spec.Selector.All(term => pod.Content.GetLabel(term.Key) == term.Value))
        : [];

    private static string[] Revisions(World world) => [.. world.ServerPods.Select(static pod => pod.Revision)];

    private static void SetIngress(World world, string ingress) =>
        world.Api.Patch(KubeResources.Services, Service, Yaml.ToJson($"status: {{loadBalancer: {{ingress: {ingress}}}}}"));

    private static IssuedCertificate ServerPair(World world) =>
        new(world.SecretEntry("consul-server-cert", "tls.crt")!, world.SecretEntry("consul-server-cert", "tls.key")!);

    /// <summary>Why a peer that trusts these CAs refuses the servers; null if it accepts them.</summary>
    private static string? ErrorAt(World world, string cas) => CertificateCheck.ErrorOf(ServerPair(world), cas, world.Now);
}
