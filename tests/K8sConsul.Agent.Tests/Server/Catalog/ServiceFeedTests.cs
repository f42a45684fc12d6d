using System.Text.Json.Nodes;
using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>The list of services that the web UI follows with <c>?since=</c>.</summary>
public sealed class ServiceFeedTests
{
    private readonly StoreLog _log = new();
    private readonly ServiceFeedEndpoint _feed;

    public ServiceFeedTests() => _feed = new ServiceFeedEndpoint(_log.NewReader());

    [Theory]
    [SearchedData(1, false)]
    [InlineData(2, false)]
    [SearchedData(3, true)]
    [InlineData(4, true)]
    public async Task Applying_the_changes_gives_the_full_list(int seed, bool isRestricted)
    {
        string[] readable = isRestricted ? ["web", "db", "a-b"] : RandomMesh.Names;
        Authorizer rights = isRestricted ? Reader("n2", readable) : Authorizer.Unlimited;
        var writes = new RandomMesh(seed);
        var shown = new SortedDictionary<string, string>(StringComparer.Ordinal);
        string cursor = CursorOf(await ReadAsync("since=", rights));
        for (int step = 0; step < 500; step++)
        {
            for (int count = 0; count <= step % 3; count++)
            {
                _log.Apply(writes.Next());
            }

            JsonNode changes = await ReadAsync("since=" + cursor, rights);
            Assert.False((bool)changes["Full"]!);
            cursor = CursorOf(changes);
            foreach (string name in changes["Removed"]!.AsArray().GetValues<string>())
            {
                Assert.Contains(name, readable);
                shown.Remove(name);
            }

            foreach (JsonNode row in RowsOf(changes))
            {
                shown[(string)row["Name"]!] = row.ToJsonString();
            }

            Assert.Equal(RowsOf(await ReadAsync("since=", rights)).Select(static row => row.ToJsonString()), shown.Values);
            Assert.All(shown.Keys, name => Assert.Contains(name, readable));
        }
    }

    [Fact]
    public async Task The_first_rows_are_those_of_the_unhealthy_services()
    {
        Register("n1", "api", "passing");
        Register("n1", "web", "critical");
        Assert.Equal("web", (string?)Assert.Single(RowsOf(await ReadAsync("since=&first=1")))["Name"]);
    }

    [Fact]
    public async Task Each_instance_is_counted_in_one_state()
    {
        Register("n1", "web", "passing");
        Register("n2", "web", "warning");
        Register("n3", "web", "critical");
        Register("n4", "web", "critical", checkId: "_service_maintenance:web");
        Register("n5", "web", "passing");
        Register("n5", "proxy", "critical", proxy: new ProxyRecord { DestinationServiceName = "web", DestinationServiceId = "web" });

        JsonNode web = RowsOf(await ReadAsync("since=")).Single(static row => (string)row["Name"]! == "web");
        Assert.Equal("""{"Passing":1,"Warning":1,"Critical":2,"Maintenance":1}""", web["Instances"]!.ToJsonString());
    }

    /// <summary>The clock stands still, so a request that waited would never return.</summary>
    [Fact]
    public async Task Other_rights_get_the_full_list_without_waiting()
    {
        Register("n1", "web", "passing");
        Register("n1", "db", "passing");
        string cursor = CursorOf(await ReadAsync("since=", Reader("n1", ["web", "db"])));

        JsonNode response = await ReadAsync($"since={cursor}&index=1000", Reader("n1", ["web"]));
        Assert.True((bool)response["Full"]!);
        Assert.Equal("web", (string)Assert.Single(RowsOf(response))["Name"]!);
    }

    [Fact]
    public async Task A_cursor_ends_with_a_restore_and_when_it_is_evicted()
    {
        Register("n1", "web", "passing");
        string cursor = CursorOf(await ReadAsync("since="));
        _log.Replace(new StateStore().Current);
        JsonNode restored = await ReadAsync("since=" + cursor);
        Assert.True((bool)restored["Full"]!);
        Assert.Empty(RowsOf(restored));

        for (int i = 0; i < ServiceCursors.Capacity; i++)
        {
            Register("n1", "web", i % 2 == 0 ? "passing" : "critical");
            await ReadAsync("since=");
        }

        Assert.True((bool)(await ReadAsync("since=" + CursorOf(restored)))["Full"]!);
    }

    /// <summary>Allocations stand for work here: a pass over the list allocates for each service.</summary>
    [Fact]
    public async Task One_check_change_costs_the_same_in_a_large_catalog()
    {
        long small = await AllocatedByChangeAsync(services: 20, "critical");
        Assert.InRange(await AllocatedByChangeAsync(services: 2000, "warning"), 1, 2 * small);

        async Task<long> AllocatedByChangeAsync(int services, string status)
        {
            for (int i = 0; i < services; i++)
            {
                Register("n1", $"s{i}", "passing");
            }

            string cursor = CursorOf(await ReadAsync("since="));
            Register("n1", "s1", status);
            long before = GC.GetAllocatedBytesForCurrentThread();
            JsonNode changes = await ReadAsync($"since={cursor}&index=1");
            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.Equal("s1", (string)Assert.Single(RowsOf(changes))["Name"]!);
            return allocated;
        }
    }

    private static Authorizer Reader(string node, string[] services) => Authorizer.Compile(
        services.Select(static name => new AclRule(AclResource.Service, IsPrefix: false, name, AclAccess.Read))
            .Append(new AclRule(AclResource.Node, IsPrefix: false, node, AclAccess.Read)),
        allowsByDefault: false,
        "reader");

    private static string CursorOf(JsonNode response) => (string)response["Cursor"]!;

    private static IEnumerable<JsonNode> RowsOf(JsonNode response) => response["Services"]!.AsArray().OfType<JsonNode>();

    private async Task<JsonNode> ReadAsync(string query, Authorizer? rights = null)
    {
        ApiRequest request = TestServer.Request("GET", "/v1/internal/ui/services", query);
        request.Authorizer = rights ?? Authorizer.Unlimited;
        request.IsPermissionCheckDue = true;
        using ApiResponse response = await _feed.ReadAsync(request, TestContext.Current.CancellationToken);
        Assert.False(request.IsPermissionCheckDue);
        return JsonNode.Parse(response.Body.Span)!;
    }

    private void Register(string node, string service, string status, string? checkId = null, ProxyRecord? proxy = null) =>
        _log.Apply(new RegisterCommand
        {
            Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
            Service = new ServiceRecord
            {
                Node = node, Id = service, Service = service, Kind = proxy is null ? string.Empty : "connect-proxy", Proxy = proxy,
            },
            Checks = [new CheckRecord { Node = node, CheckId = checkId ?? service, ServiceId = service, Status = status }],
        });
}
