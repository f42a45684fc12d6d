using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Server.Overview;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Overview;

public sealed class GatewayFindingsTests
{
    private const string Local = Finding.LocalModeWithoutGateway;

    private readonly StoreLog _log = new();

    [Theory]
    [InlineData("proxy-defaults", "'MeshGateway':{'Mode':'local'}", Local)]
    [InlineData("proxy-defaults", "'MeshGateway':{'Mode':'remote'}", Finding.RemoteModeWithoutGateway)]
    [InlineData("service-defaults", "'MeshGateway':{'Mode':'local'}", Local)]
    [InlineData("service-defaults", "'UpstreamConfig':{'Defaults':{'MeshGateway':{'Mode':'local'}}}", Local)]
    [InlineData("service-defaults", "'UpstreamConfig':{'Overrides':[{'Name':'db','MeshGateway':{'Mode':'local'}}]}", Local)]
    public void A_mode_needs_a_healthy_mesh_gateway_once_there_is_another_datacenter(string kind, string members, string finding)
    {
        Write($"'Kind':'{kind}','Name':'global',{members}");
        Assert.Empty(Findings(hasOtherDatacenters: false));

        Register(ServiceKinds.MeshGateway, "edge", CheckStatus.Critical);
        string service = kind == "proxy-defaults" ? string.Empty : "global";
        Assert.Equal([new Finding(finding, kind + "/global") { Service = service }], Findings(hasOtherDatacenters: true));

        Register(ServiceKinds.MeshGateway, "edge", CheckStatus.Warning);
        Assert.Empty(Findings(hasOtherDatacenters: true));
    }

    [Fact]
    public void The_mode_local_counts_while_a_registration_has_it()
    {
        var upstream = new UpstreamRecord { DestinationName = "db", MeshGateway = new() { Mode = MeshGatewayModes.Local } };
        var proxy = new ProxyRecord { DestinationServiceName = "web", Upstreams = [upstream] };
        Register(ServiceKinds.Sidecar, "web-proxy", CheckStatus.Passing, proxy);
        Assert.Equal([new Finding(Local, "web-proxy") { Service = "web-proxy" }], Findings(hasOtherDatacenters: true));

        Register(ServiceKinds.Sidecar, "web-proxy", CheckStatus.Passing, proxy with { Upstreams = [] });
        Assert.Empty(Findings(hasOtherDatacenters: true));
    }

    [Theory]
    [InlineData("web", true, true)]
    [InlineData("*", true, true)]
    [InlineData("plain", true, false)]
    [InlineData("web", false, false)]
    public void A_peer_that_may_call_a_service_of_the_mesh_needs_a_gateway(string exported, bool mayCall, bool isReported)
    {
        var east = new PeeringRecord { Name = "east", State = PeeringState.Active, PeerTrustDomain = "e", MayCallServices = mayCall };
        _log.Apply(new PeeringCommand(IsDeletion: false, east, ExpectedIndex: 0));
        Register(ServiceKinds.Sidecar, "web-proxy", CheckStatus.Passing, new ProxyRecord { DestinationServiceName = "web" });
        Write($"'Kind':'exported-services','Name':'default','Services':[{{'Name':'{exported}','Consumers':[{{'Peer':'east'}}]}}]");

        Assert.Equal(isReported ? [new Finding(Finding.ExportWithoutGateway, "east")] : [], Findings(hasOtherDatacenters: false));
    }

    [Theory]
    [InlineData(ServiceKinds.TerminatingGateway)]
    [InlineData(ServiceKinds.ApiGateway)]
    public void An_entry_needs_a_gateway_of_its_kind_and_name(string kind)
    {
        Write($"'Kind':'{kind}','Name':'edge'");
        Register(kind, "other", CheckStatus.Passing);
        Register(string.Empty, "edge", CheckStatus.Passing);
        var expected = new Finding(Finding.EntryWithoutGateway, kind + "/edge") { Service = "edge" };
        Assert.Equal([expected], Findings(hasOtherDatacenters: false));

        Register(kind, "edge", CheckStatus.Passing);
        Assert.Empty(Findings(hasOtherDatacenters: false));
    }

    private IReadOnlyList<Finding> Findings(bool hasOtherDatacenters) =>
        GatewayFindings.Of(_log.Store.Current, hasOtherDatacenters).Findings;

    private void Write(string members)
    {
        ConfigEntry entry = MeshJson.ParseEntry(Encoding.UTF8.GetBytes($"{{{members}}}".Replace('\'', '"')), strict: true);
        _log.Apply(new ConfigEntryCommand([new(entry.Normalize())]));
    }

    private void Register(string kind, string name, string status, ProxyRecord? proxy = null) => _log.Apply(new RegisterCommand
    {
        Node = new NodeRecord { Node = "n", Address = "10.0.0.1" },
        Service = new ServiceRecord { Node = "n", Id = name, Service = name, Kind = kind, Proxy = proxy },
        Checks = [new CheckRecord { Node = "n", CheckId = name, Name = name, ServiceId = name, Status = status }],
    });
}
