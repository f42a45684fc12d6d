using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.PreparedQueries;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.PreparedQueries;

/// <summary>Where a query is executed when the own datacenter has no instance. The others are executors too, each with a state of its own.</summary>
public sealed class QueryExecutorTests
{
    private readonly World _world = new("dc2", "dc3", "dc4");

    [Theory]

    // Nearest, named, instances in, answering datacenter, asked.
    [InlineData(0, "", "dc2", "dc1 0", "")]
    [InlineData(1, "", "dc2", "dc2 1 web-dc2", "dc2")]
    [InlineData(1, "", "dc3", "dc2 1", "dc2")]
    [InlineData(2, "", "dc3 dc4", "dc3 2 web-dc3", "dc2 dc3")]
    [InlineData(9, "", "", "dc4 3", "dc2 dc3 dc4")]
    [InlineData(0, "dc4 dc9 dc3", "dc3", "dc3 2 web-dc3", "dc4 dc3")]
    [InlineData(1, "dc2 dc3 dc1", "dc3", "dc3 2 web-dc3", "dc2 dc3")]
    [InlineData(2, "dc4", "dc1 dc2", "dc1 0 web-dc1", "")]
    public async Task Datacenters_are_asked_in_their_order(int nearest, string named, string present, string found, string asked)
    {
        foreach (string datacenter in present.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            _world.Register(datacenter);
        }

        Assert.Equal(found, await ExecuteAsync(Failover(nearest, named)));
        Assert.Equal(asked, string.Join(' ', _world.Asked.Select(static call => call.Query["dc"])));
    }

    [Fact]
    public async Task One_that_fails_is_passed_over()
    {
        _world.Register("dc3");
        _world.Failing = "dc2";
        Assert.Equal("dc3 2 web-dc3", await ExecuteAsync(Failover(3, "")));
    }

    [Fact]
    public async Task The_others_are_told_the_query_and_its_token_besides()
    {
        _world.Register("dc2");
        PreparedQueryRecord query = Failover(1, "") with { Token = "secret", Name = "q" };
        Assert.Equal("dc2 1 web-dc2", await ExecuteAsync(query, "limit=1&stale&near=x&connect=false"));
        ApiRequest call = Assert.Single(_world.Asked);
        Assert.Equal(("POST", QueryExecutor.RemotePath, "secret"), (call.Method, call.Path, call.Token));
        Assert.Equal("connect=false&dc=dc2&failovers=1&limit=1&stale=", call.Query.Encode());
        Assert.DoesNotContain("secret", Encoding.UTF8.GetString(call.Body.Span), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Targets_are_tried_in_order_and_not_sent_to_datacenters_that_may_not_know_them()
    {
        _world.Register("dc2");
        _world.Register("dc3");
        QueryFailover failover = new() { Targets = [new("", "dc4"), new("", "dc9"), new("", "dc3"), new("", "dc2")] };
        Assert.Equal("dc3 2 web-dc3", await ExecuteAsync(new() { Id = "1", Service = new() { Service = "web", Failover = failover } }));
        Assert.All(_world.Asked, call => Assert.DoesNotContain("Targets", Encoding.UTF8.GetString(call.Body.Span), StringComparison.Ordinal));
    }

    private static PreparedQueryRecord Failover(int nearest, string named) => new()
    {
        Id = "1",
        Service = new PreparedQueryService
        {
            Service = "web",
            Failover = new() { NearestN = nearest, Datacenters = named.Length == 0 ? null : named.Split(' ') },
        },
    };

    /// <returns>Datacenter, number of failovers and nodes.</returns>
    private async Task<string> ExecuteAsync(PreparedQueryRecord query, string parameters = "")
    {
        ApiRequest request = TestServer.Request("GET", "/v1/query/1/execute", parameters);
        request.Authorizer = Authorizer.Unlimited;
        using ApiResponse answer = await _world.Executors["dc1"].ExecuteAsync(request, query, TestContext.Current.CancellationToken);
        Assert.Equal(200, answer.Status);
        GoJsonValue found = GoJsonParser.Parse(answer.Body.Span);
        return string.Join(' ', [found["Datacenter"].Text, found["Failovers"].Text, .. found["Nodes"].Items.Select(static entry => entry["Node"]["Node"].Text)]);
    }

    /// <summary>Takes the place of the servers that forward calls: each datacenter's own executor answers what it is asked.</summary>
    private sealed class World : IClusterApi, IDatacenters
    {
        private readonly Dictionary<string, StoreLog> _logs = [];

        public World(params string[] others)
        {
            Names = ["dc1", .. others];
            foreach (string name in Names)
            {
                var log = new StoreLog();
                _logs.Add(name, log);
                StateReader reader = log.NewReader();
                Executors.Add(name, new QueryExecutor(
                    reader, static (_, _) => new(Authorizer.Unlimited), this, this, name, static _ => { }, NullLogger<QueryExecutor>.Instance));
            }
        }

        public Dictionary<string, QueryExecutor> Executors { get; } = [];

        public List<ApiRequest> Asked { get; } = [];

        public string Failing { get; set; } = string.Empty;

        public IReadOnlyList<string> Names { get; }

        public IReadOnlyList<DatacenterMap> Maps => [];

        public void Register(string datacenter) => _logs[datacenter].Apply(new RegisterCommand
        {
            Node = new NodeRecord { Node = "web-" + datacenter, Address = "10.0.0.1", Datacenter = datacenter },
            Service = new ServiceRecord { Node = "web-" + datacenter, Id = "web", Service = "web" },
        });

        public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken)
        {
            Asked.Add(request);
            request.Authorizer = Authorizer.Unlimited;
            return request.Query["dc"] == Failing
                ? ValueTask.FromResult(ApiResponse.Text(500, "No path to datacenter"))
                : Executors[request.Query["dc"]].ExecuteForOthersAsync(request, cancellationToken);
        }
    }
}
