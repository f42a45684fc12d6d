using K8sConsul.Acl;
using K8sConsul.Api;
using K8sConsul.Server.Reading;
using K8sConsul.Server.Summaries;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>The summaries that come from the state's totals equal those from a visit to every instance.</summary>
public sealed class SummaryModelTests
{
    private readonly StoreLog _log = new();

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    public void Totals_give_what_a_scan_gives(int seed)
    {
        var writes = new RandomMesh(seed);
        for (int step = 0; step < 400; step++)
        {
            _log.Apply(writes.Next());
            StateSnapshot state = _log.Store.Current;
            var view = new StateView(state, Authorizer.Unlimited);
            foreach (int? first in (int?[])[null, 0, 2, 50])
            {
                Assert.Equal(
                    Json(SummaryEndpoints.Summarize(view, static _ => true, first)), Json(SummaryEndpoints.Summarize(view, keep: null, first)));
            }

            Assert.Equal(
                Sum(null, state.NodeList().Nodes.Select(node => Worst(state.NodeLevelChecks(node.Node)))), HealthTotals.OfNodes(state));
            Assert.Equal(
                ByName(state.AllHealth().Instances.Select(h => (h.Service.Service, Worst(h.Checks)))), HealthTotals.OfServices(state));
            Assert.Equal(
                ByName(state.ChecksInState("any").Checks.Select(check => (check.Name, check.Status))), HealthTotals.OfChecks(state));
        }
    }

    /// <summary>Allocations stand for work here: a scan allocates for each instance.</summary>
    [Fact]
    public void The_first_page_costs_the_same_in_a_large_catalog()
    {
        long small = AllocatedByFirstPage(services: 20);
        Assert.InRange(AllocatedByFirstPage(services: 2000), 1, 2 * small);

        long AllocatedByFirstPage(int services)
        {
            for (int i = 0; i < services; i++)
            {
                _log.Apply(new RegisterCommand
                {
                    Node = new NodeRecord { Node = "n", Address = "10.0.0.1" },
                    Service = new ServiceRecord { Node = "n", Id = $"s{i}", Service = $"s{i}" },
                });
            }

            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal(
                10, SummaryEndpoints.Summarize(new StateView(_log.Store.Current, Authorizer.Unlimited), keep: null, first: 10).Count);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static string Json(IReadOnlyList<ServiceSummary> services)
    {
        using ApiResponse response = ApiResponse.Json(TestServer.Request("GET", "/"), json =>
        {
            json.BeginArray();
            foreach (ServiceSummary service in services)
            {
                json.BeginObject();
                SummaryEndpoints.WriteFields(json, service, gatewayAddresses: []);
                json.EndObject();
            }

            json.EndArray();
        });
        return System.Text.Encoding.UTF8.GetString(response.Body.Span);
    }

    private static string Worst(IEnumerable<CheckRecord> checks) =>
        checks.Any(check => check.Status == "critical") ? "critical"
            : checks.Any(check => check.Status == "warning") ? "warning" : "passing";

    private static IEnumerable<HealthTotals> ByName(IEnumerable<(string Name, string Status)> items) =>
        items.GroupBy(item => item.Name, item => item.Status)
            .OrderBy(named => named.Key, StringComparer.Ordinal).Select(named => Sum(named.Key, named));

    private static HealthTotals Sum(string? name, IEnumerable<string> statuses) => new(
        name, statuses.Count(), statuses.Count(s => s == "passing"), statuses.Count(s => s == "warning"),
            statuses.Count(s => s == "critical"));
}
