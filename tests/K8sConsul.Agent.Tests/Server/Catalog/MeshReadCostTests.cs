using System.Collections;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Summaries;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Server.Tests.Catalog;

/// <summary>
/// Goal: a read of many services does not search a list once for each of them. Such a search allocates nothing. Method: the lists of the
/// config entries count how many items are read. Where the read searches a list of its own, the input is too large for quadratic work.
/// </summary>
public sealed class MeshReadCostTests
{
    private const int Services = 1000;
    private const int PassesMax = 10;

    private readonly StateStore _store = new();
    private ulong _index;
    private long _itemsRead;

    private StateSnapshot State => _store.Current;

    private static string[] Names => [.. Enumerable.Range(0, Services).Select(NameOf)];

    [Fact]
    public void The_links_of_a_terminating_gateway_are_listed_in_a_few_passes()
    {
        Store(TerminatingGateway());

        AssertFewPasses(() => State.GatewayServices("gateway").Services.Count);
    }

    [Fact]
    public void The_gateways_of_all_linked_services_are_found_in_a_few_passes()
    {
        Store(TerminatingGateway());
        Register(new ServiceRecord { Node = "n", Id = "gateway", Service = "gateway", Kind = ServiceKinds.TerminatingGateway });

        AssertFewPasses(() => Names.Sum(name => State.ConnectHealth(name).Instances.Count));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(Services)]
    public void The_services_of_an_ingress_gateway_are_listed_in_a_few_passes(int listeners)
    {
        IEnumerable<IngressListener> all = Names.Chunk(Services / listeners).Select((names, i) => new IngressListener
        {
            Port = 1 + i,
            Protocol = "http",
            Services = Counted(names.Select(name => new IngressService { Name = name })),
        });
        Store(new IngressGatewayEntry { Name = "gateway", Listeners = [.. all] });

        AssertFewPasses(() => State.GatewayServices("gateway").Services.Count);
    }

    [Fact]
    public void The_destinations_that_deny_a_proxy_are_found_in_a_few_passes()
    {
        Store(TerminatingGateway());
        foreach (string name in Names)
        {
            Store(new ServiceDefaultsEntry { Name = name, Destination = new() { Addresses = ["example.com"], Port = 443 } });
            Store(new ServiceIntentionsEntry { Name = name, Sources = [new() { Name = "web", Action = Intention.Deny }] });
        }

        AssertFewPasses(() => UpstreamInputs.DeniedDestinations("web", allowsByDefault: true, State, watches: null).Count());
    }

    [Fact]
    public void The_upstreams_in_a_topology_are_found_in_a_few_passes_over_the_intentions_of_the_wildcard()
    {
        Store(new ServiceIntentionsEntry { Name = MeshNames.Wildcard, Sources = Counted(Names.Append("web").Select(Allowed)) });
        foreach (string name in Names)
        {
            Store(new ServiceIntentionsEntry { Name = name, Sources = [Allowed("web")] });
        }

        AssertFewPasses(() => Topology().UpstreamsOf("web").Count());
    }

    [Fact]
    public async Task A_topology_with_very_many_callers_is_built()
    {
        const int Callers = 100_000;
        Store(new ServiceIntentionsEntry { Name = "web", Sources = [.. Enumerable.Range(0, Callers).Select(NameOf).Select(Allowed)] });

        Assert.Equal(Callers, await InTimeAsync(() => Topology().CallersOf("web").Count()));
    }

    /// <summary>The tags are in descending order, so an insertion into a sorted list would move all of them.</summary>
    [Theory]
    [InlineData(1, 1_000_000)]
    [InlineData(200_000, 1)]
    public async Task A_service_with_very_many_tags_or_external_sources_is_summarized(int instances, int tagsEach)
    {
        var node = new NodeRecord { Node = "n", Address = "10.0.0.1" };
        string[] tags = [.. Enumerable.Range(0, tagsEach).Reverse().Select(NameOf)];
        var service = new ServiceRecord { Node = "n", Id = "web", Service = "web", Tags = [.. tags] };
        IEnumerable<HealthRecord> records = Enumerable.Range(0, instances)
            .Select(i => new HealthRecord(node, service with { Meta = StringMap.Of(("external-source", NameOf(i))) }, []));

        ServiceSummary summary = await InTimeAsync(() => ServiceSummary.Of(records, State).Single());

        Assert.Equal((tagsEach, instances), (summary.Tags().Count, summary.ExternalSources().Count));
    }

    [Fact]
    [CiTier]
    public async Task The_totals_of_a_node_with_very_many_instances_in_maintenance_are_counted()
    {
        const int Instances = 40_000;
        foreach (string id in Enumerable.Range(0, Instances).Select(NameOf))
        {
            string checkId = "_service_maintenance:" + id;
            var check = new CheckRecord { Node = "n", CheckId = checkId, ServiceId = id, Status = CheckStatus.Critical };
            Register(new ServiceRecord { Node = "n", Id = id, Service = "web" }, check);
        }

        Assert.True(await InTimeAsync(() => HealthTotals.OfServices(State).Single().IsInMaintenance));
    }

    private static string NameOf(int number) => $"checkout-backend-{number:d7}";

    private static IntentionSource Allowed(string name) => new() { Name = name, Action = Intention.Allow };

    private static Task<T> InTimeAsync<T>(Func<T> read) => LongWork.RunAsync(read, CancellationToken.None).InTimeAsync();

    private ServiceTopology Topology() => new(State, "dc1", allowsByDefault: false);

    private TerminatingGatewayEntry TerminatingGateway() =>
        new() { Name = "gateway", Services = Counted(Names.Select(name => new LinkedService { Name = name })) };

    /// <param name="read">Returns the number of services that it has found.</param>
    private void AssertFewPasses(Func<int> read)
    {
        _itemsRead = 0;
        Assert.Equal(Services, read());
        Assert.InRange(_itemsRead, Services, PassesMax * Services);
    }

    private void Store(ConfigEntry entry) => Apply(new ConfigEntryCommand([new ConfigEntryChange(entry)]));

    private void Register(ServiceRecord service, params CheckRecord[] checks) =>
        Apply(new RegisterCommand { Node = new NodeRecord { Node = "n", Address = "10.0.0.1" }, Service = service, Checks = [.. checks] });

    /// <summary>The command is not encoded, so the state has the lists that count.</summary>
    private void Apply(StateCommand command)
    {
        Assert.Null(_store.Apply(++_index, command).Refused);
        _store.Publish();
    }

    private CountingList<T> Counted<T>(IEnumerable<T> items) => new([.. items], () => _itemsRead++);

    private sealed class CountingList<T>(T[] items, Action onRead) : IReadOnlyList<T>
    {
        public int Count => items.Length;

        public T this[int index]
        {
            get
            {
                onRead();
                return items[index];
            }
        }

        public IEnumerator<T> GetEnumerator() => Enumerable.Range(0, Count).Select(index => this[index]).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
