using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.ConfigEntries;

/// <summary>The inputs of a proxy are right, every change of them wakes its feed, and other writes do not.</summary>
public sealed class ProxyInputTests
{
    private readonly StoreLog _log = new();
    private readonly ProxyInputTopic _topic = new(new MeshOptions(), TimeProvider.System, NullLogger.Instance);

    private StateSnapshot State => _log.Store.Current;

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Inputs_equal_a_comparison_with_every_service_and_no_change_is_missed(int seed)
    {
        var writes = new RandomMesh(seed);
        ProxyQuery[] queries =
        [
            new("web") { Mode = "transparent", DefaultPolicy = "deny" },
            new("web") { Mode = "transparent", DefaultPolicy = "allow" },
            new("db") { Mode = "transparent", DefaultPolicy = "deny", Upstreams = ["api", "a b", "api"] },
            new("api") { Mode = string.Empty, DefaultPolicy = "allow" },
            new("api") { Upstreams = ["db", "a-b"] },
            new("web") { Kind = ServiceKinds.IngressGateway },
            new("api") { Kind = ServiceKinds.TerminatingGateway },
        ];
        (WatchSet Watches, IReadOnlyList<ProxyInput> Inputs)[] known = [.. queries.Select(Watch)];
        for (int step = 0; step < 450; step++)
        {
            _log.Apply(step == 150 ? new ConfigEntryCommand([]) { ActivatesLinkedAddresses = true } : writes.Next());
            foreach ((int at, ProxyQuery query) in queries.Index())
            {
                IReadOnlyList<ProxyInput> inputs = _topic.Read(State, query, watches: null).Inputs;
                Assert.Equal(inputs.Select(input => input.Key).Distinct().Order(StringComparer.Ordinal), inputs.Select(input => input.Key));
                if (query.Mode == "transparent")
                {
                    IEnumerable<ProxyInput> allowed = inputs.Where(input => input is { IsImplicit: true, IsDenied: false });
                    Assert.Equal(Callable(query), allowed.Select(input => input.Service).ToHashSet());
                }

                if (known[at].Watches.Signalled.IsCompleted)
                {
                    known[at].Watches.Dispose();
                    known[at] = Watch(query);
                }

                Assert.True(Describe(inputs) == Describe(known[at].Inputs), $"seed {seed}, step {step}: query {at} missed a change");
            }
        }
    }

    [Fact]
    public void A_write_wakes_only_the_proxies_that_it_concerns()
    {
        const int Services = 100;
        for (int i = 0; i < Services; i++)
        {
            Allow($"app-{(i + 1) % Services}", $"app-{i}");
            RegisterSidecar($"app-{i}", "first");
        }

        // A new name may move one neighbour in a tree, which wakes its readers for nothing.
        Assert.InRange(WokenBy(() => Write(new ServiceResolverEntry { Name = "elsewhere" })), 0, 1);
        Assert.InRange(WokenBy(() => RegisterSidecar("new", "first")), 0, 1);
        Assert.InRange(WokenBy(() => Allow("stranger", "new")), 0, 1);
        Assert.Equal(0, WokenBy(() => RegisterSidecar("app-5", "second")));
        Assert.Equal(1, WokenBy(() => Write(new ServiceResolverEntry { Name = "app-5" })));
        Assert.Equal(3, WokenBy(() => Allow("app-50", "app-5")));

        int WokenBy(Action write)
        {
            WatchSet[] proxies =
            [
                .. Enumerable.Range(0, Services)
                    .Select(i => Watch(new($"app-{i}") { Mode = "transparent", DefaultPolicy = "deny" }).Watches),
            ];
            write();
            Array.ForEach(proxies, watches => watches.Dispose());
            return proxies.Count(watches => watches.Signalled.IsCompleted);
        }
    }

    [Theory]
    [InlineData("db", "web", "", "deny", true)]
    [InlineData("*", "web", "", "deny", true)]
    [InlineData("other", "web", "", "deny", false)]
    [InlineData("db", "web", "", "allow", false)]
    [InlineData("db", "*", "", "deny", false)]
    [InlineData("db", "WEB", "", "deny", false)]
    [InlineData("db", "web", "east", "deny", false)]
    [InlineData("db", "billing", "", "allow", false)]
    [InlineData("*", "billing", "", "allow", false)]
    public void A_transparent_proxy_learns_a_denied_destination_only_if_an_intention_names_it(
        string link, string source, string peer, string action, bool isListed)
    {
        Write(new ServiceDefaultsEntry { Name = "db", Destination = new() { Addresses = ["db.example"], Port = 443 } });
        Write(new TerminatingGatewayEntry { Name = "out", Services = [new() { Name = link }] });
        Write(new ServiceIntentionsEntry { Name = "db", Sources = [new() { Name = source, Peer = peer, Action = action }] });

        var query = new ProxyQuery("web") { Mode = "transparent", DefaultPolicy = "deny" };

        Assert.Equal(isListed, HasDenied(query));
        Assert.False(HasDenied(query with { Mode = "direct" }));
        Assert.False(HasDenied(query with { Format = FormatVersion.Release21 - 1 }));

        bool HasDenied(ProxyQuery asked) => _topic.Read(State, asked, watches: null).Inputs.Any(input => input.IsDenied);
    }

    [Theory]
    [InlineData("0", ServiceKinds.Sidecar)]
    [InlineData("1", ServiceKinds.IngressGateway)]
    public void Release_2_0_names_the_kind_by_the_parameter_ingress(string ingress, string kind)
    {
        Assert.Equal(kind, ProxyQuery.Parse(ApiQuery.Parse($"service=web&ingress={ingress}")!).Kind);
        Assert.Equal(ingress, new ProxyQuery("web") { Kind = kind }.ToParameters()["ingress"]);
    }

    private static string Describe(IReadOnlyList<ProxyInput> inputs) => string.Join('\n', inputs.Select(input =>
        $"{input.Key} {input.IsImplicit} {input.IsDenied} {string.Join(',', input.VirtualIps)} "
        + Convert.ToHexString(MeshJson.Serialize(input.Entries))));

    private (WatchSet Watches, IReadOnlyList<ProxyInput> Inputs) Watch(ProxyQuery query)
    {
        var watches = new WatchSet();
        return (watches, _topic.Read(State, query, watches).Inputs);
    }

    private HashSet<string> Callable(ProxyQuery query) =>
    [
        .. State.MeshServices().Where(destination =>
            new IntentionSet(destination, State.IntentionsTo(destination).Intentions, query.DefaultPolicy == "allow").For(query.Service)
                is { HasPermissions: true } or { Connection.Allowed: true }),
    ];

    private void Write(ConfigEntry entry) => _log.Apply(new ConfigEntryCommand([new(entry.Normalize())]));

    private void Allow(string source, string destination) => Write(new ServiceIntentionsEntry
    {
        Name = destination,
        Sources = [new() { Name = source, Action = "allow" }, new() { Name = "*", Action = "deny" }],
    });

    private void RegisterSidecar(string service, string node) => _log.Apply(new RegisterCommand
    {
        Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
        Service = new ServiceRecord
        {
            Node = node,
            Id = service,
            Service = service + "-proxy",
            Kind = "connect-proxy",
            Proxy = new ProxyRecord { DestinationServiceName = service },
        },
    });
}
