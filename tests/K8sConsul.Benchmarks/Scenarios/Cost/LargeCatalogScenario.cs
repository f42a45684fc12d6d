using System.Net;
using System.Net.Sockets;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;
using static System.FormattableString;

namespace K8sConsul.Benchmarks.Scenarios.Cost;

/// <summary>Small results from a large catalog: 1,000 services, and 10,000 nodes with ten instances each.</summary>
internal sealed class LargeCatalogScenario(BenchmarkOptions options) : Scenario
{
    private const int InstancesPerNode = 10;
    private const int Services = 1000;
    private const int Watchers = 20;
    private const int LookupsPerRepetition = 20;
    private const string ListPath = "/v1/catalog/services";

    private static readonly Row ServiceList = CpuMeter.RowOf("registration-20-list-watchers");
    private static readonly Row ReverseDns = CpuMeter.RowOf("reverse-dns-unknown");
    private static readonly Row FirstPage = CpuMeter.RowOf("ui-first-page");
    private static readonly Row Memory = Row.Memory("cost-catalog-private-memory");

    public override string Name => "large catalog";

    public override IReadOnlyList<Row> Rows => [ServiceList, ReverseDns, FirstPage, Memory];

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        using Cluster cluster = Cluster.Start(contestant, directory, servers: 1);
        AgentProcess server = cluster.Servers[0];
        Fleet.ForEach(options.IsQuick ? 100 : 10_000, node => RegisterAsync(server, node));
        sink.Add(Memory, server.Usage.PrivateMegabytes);
        sink.Add(ServiceList, WatchList(server));
        sink.Add(ReverseDns, LookUpAddresses(server));
        sink.Add(FirstPage, CpuMeter.Measure(server, repetitions: 15, _ => Get(server, "/v1/internal/ui/services?first=50")));
    }

    private static Task RegisterAsync(AgentProcess server, int node)
    {
        string name = Invariant($"node-{node}");
        List<string> operations =
            [$$$$"""{"Node": {"Verb": "set", "Node": {"Node": "{{{{name}}}}", "Address": "{{{{Address(10, node)}}}}"}}}"""];
        foreach (int instance in Enumerable.Range(node * InstancesPerNode, InstancesPerNode))
        {
            string id = Invariant($"i{instance}");
            string status = instance % 997 == 0 ? "critical" : "passing";
            operations.Add($$$$"""
                {"Service": {"Verb": "set", "Node": "{{{{name}}}}", "Service": {"ID": "{{{{id}}}}",
                    "Service": "{{{{Fleet.Name(instance % Services)}}}}",
                  "Address": "{{{{Address(11, instance)}}}}", "Tags": ["http", "v1"]}}},
                {"Check": {"Verb": "set", "Check": {"Node": "{{{{name}}}}", "CheckID": "{{{{id}}}}", "Name": "http",
                    "ServiceID": "{{{{id}}}}",
                  "Status": "{{{{status}}}}", "Output": "200 OK"}}}
                """);
        }

        return Fleet.PutAsync(server, "/v1/txn", $"[{string.Join(',', operations)}]");
    }

    private static string Address(int network, int host) => Invariant($"{network}.{host >> 16}.{(host >> 8) & 255}.{host & 255}");

    /// <summary>One repetition is a registration, the responses to all watchers, and their next requests.</summary>
    private static double WatchList(AgentProcess server)
    {
        using ClosedLoop watchers = ClosedLoop.Http(server.HttpPort, Watchers);
        Watch();
        return CpuMeter.Measure(server, repetitions: 15, repetition =>
        {
            Fleet.SetAsync(server, Fleet.Name(0), repetition + 1).GetAwaiter().GetResult();
            watchers.AwaitAll();
            Watch();
        });

        void Watch()
        {
            // The index of the list is that of the last registration, which this small read has too.
            using HttpResponseMessage response = server.Http.Send(new HttpRequestMessage(HttpMethod.Get, "/v1/catalog/node/node-0"));
            watchers.SendAll(Requests.Get($"{ListPath}?index={response.Headers.GetValues("X-Consul-Index").First()}&wait=120s"));
        }
    }

    private static double LookUpAddresses(AgentProcess server)
    {
        using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp) { ReceiveTimeout = 20_000 };
        socket.Connect(IPAddress.Loopback, server.DnsPort);
        byte[] reply = new byte[512];
        double cost = CpuMeter.Measure(server, repetitions: 15, repetition =>
        {
            for (int host = 0; host < LookupsPerRepetition; host++)
            {
                socket.Send(DnsQuery.Encode(Invariant($"{host}.{repetition}.168.192.in-addr.arpa"), DnsQuery.TypePtr));
                socket.Receive(reply);
            }
        });
        return cost / LookupsPerRepetition;
    }

    private static void Get(AgentProcess server, string path) =>
        _ = server.TryGet(path) ?? throw new BenchmarkException($"GET {path} failed");
}
