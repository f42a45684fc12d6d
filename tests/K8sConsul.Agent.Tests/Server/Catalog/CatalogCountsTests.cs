using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.Server.Usage;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>What is counted in the catalog, by datacenter and by health.</summary>
public sealed class CatalogCountsTests
{
    private const string NoMesh = """{"api-gateway":0,"connect-native":0,"connect-proxy":0,"ingress-gateway":0,"mesh-gateway":0,"terminating-gateway":0}""";

    private readonly World _world = new();

    [Fact]
    public async Task Usage_tells_apart_the_mesh_the_servers_and_the_rest()
    {
        _world.Register("dc1", "n1", "consul");
        _world.Register("dc1", "n1", "web");
        _world.Register("dc1", "n2", "web");
        _world.Register("dc1", "n2", "native", connectNative: true);
        _world.Register("dc1", "n2", "proxy", kind: "connect-proxy");
        Assert.Equal(
            """{"Usage":{"dc1":{"Services":4,"ServiceInstances":5,"ConnectServiceInstances":{"api-gateway":0,"connect-native":1,"connect-proxy":1,"ingress-gateway":0,"mesh-gateway":0,"terminating-gateway":0}"""
            + ""","BillableServiceInstances":3,"Nodes":2}},"Index":6,"LastContact":0,"KnownLeader":true,"ConsistencyLevel":"leader","NotModified":false,"Backend":0,"ResultsFilteredByACLs":false}""",
            await _world.AskAsync("dc1", ""));
    }

    [Fact]
    public async Task All_datacenters_are_asked_or_the_call_fails()
    {
        _world.Register("dc2", "n1", "web");
        string all = await _world.AskAsync("dc1", "global");
        Assert.StartsWith(
            $$$"""{"Usage":{"dc1":{"Services":0,"ServiceInstances":0,"ConnectServiceInstances":{{{NoMesh}}},"BillableServiceInstances":0,"Nodes":0},"dc2":{"Services":1,""", all, StringComparison.Ordinal);
        _world.IsCut = true;
        ApiRefusedException refused = await Assert.ThrowsAsync<ApiRefusedException>(() => _world.AskAsync("dc1", "global"));
        Assert.Equal((500, "datacenter dc2: No path to datacenter"), (refused.Status, refused.Message));
    }

    [Fact]
    public void An_instance_is_as_healthy_as_the_worst_of_its_checks_and_its_nodes()
    {
        _world.Register("dc1", "n1", "web", check: CheckStatus.Warning);
        _world.Register("dc1", "n2", "web", check: CheckStatus.Passing);
        _world.Register("dc1", "n3", "web");
        _world.Check("dc1", "n3", CheckStatus.Critical);
        State.StateSnapshot state = _world.Logs["dc1"].Store.Current;
        Assert.Equal(new HealthTotals(null, Total: 3, Passing: 2, Warning: 0, Critical: 1), HealthTotals.OfNodes(state));
        Assert.Equal([new HealthTotals("web", Total: 3, Passing: 1, Warning: 1, Critical: 1)], HealthTotals.OfServices(state));
        Assert.Equal(
            [new HealthTotals("alive", Total: 1, Passing: 0, Warning: 0, Critical: 1), new HealthTotals("port", Total: 2, Passing: 1, Warning: 1, Critical: 0)],
            HealthTotals.OfChecks(state));
    }

    /// <summary>Two datacenters, each of which answers for itself.</summary>
    private sealed class World : IClusterApi, IDatacenters
    {
        private readonly Dictionary<string, UsageEndpoints> _usage = [];

        public World()
        {
            foreach (string name in Names)
            {
                var log = new StoreLog();
                Logs.Add(name, log);
                StateReader reader = log.NewReader();
                _usage.Add(name, new UsageEndpoints(reader, this, this, name));
            }
        }

        public Dictionary<string, StoreLog> Logs { get; } = [];

        public bool IsCut { get; set; }

        public IReadOnlyList<string> Names => ["dc1", "dc2"];

        public IReadOnlyList<DatacenterMap> Maps => [];

        public void Register(string datacenter, string node, string service, string kind = "", bool connectNative = false, string? check = null) =>
            Logs[datacenter].Apply(new RegisterCommand
            {
                Node = new NodeRecord { Node = node, Address = "10.0.0.1", Datacenter = datacenter },
                Service = new ServiceRecord { Node = node, Id = service, Service = service, Kind = kind, ConnectNative = connectNative },
                Checks = check is null ? [] : [new CheckRecord { Node = node, CheckId = "port", Name = "port", Status = check, ServiceId = service }],
            });

        public void Check(string datacenter, string node, string status) => Logs[datacenter].Apply(new RegisterCommand
        {
            Node = new NodeRecord { Node = node, Address = "10.0.0.1", Datacenter = datacenter },
            Checks = [new CheckRecord { Node = node, CheckId = "alive", Name = "alive", Status = status }],
        });

        public async Task<string> AskAsync(string datacenter, string parameters)
        {
            ApiRequest request = TestServer.Request("GET", "/v1/operator/usage", parameters);
            request.Authorizer = Authorizer.Unlimited;
            using ApiResponse answer = await _usage[datacenter].ReadAsync(request, TestContext.Current.CancellationToken);
            return System.Text.Encoding.UTF8.GetString(answer.Body.Span);
        }

        public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken)
        {
            request.Authorizer = Authorizer.Unlimited;
            return IsCut ? ValueTask.FromResult(ApiResponse.Text(500, "No path to datacenter")) : _usage[request.Query["dc"]].ReadAsync(request, cancellationToken);
        }
    }
}
