using K8sConsul.Agent.Views;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>
/// What each agent is sent of the DNS reserve, in a tenth of Kubernetes's largest cluster with a tenth of the reserve: 500 nodes, and 500
/// services of 30 pods.
/// </summary>
public sealed class DnsReserveCostTests
{
    private const int Nodes = 500;
    private const int Services = 500;
    private const int Pods = 15_000;
    private const int RecordsMax = DnsReserveTopic.RecordsMax / 10;

    private readonly ManualTime _time = new();

    [Fact]
    public void Most_changes_of_pods_reach_no_agent_and_a_new_server_sends_little_again()
    {
        var server = new TestReplica(_time, RecordsMax);
        for (int pod = 0; pod < Pods; pod++)
        {
            server.Apply(Register(pod, pod % Services));
        }

        var views = new ViewStore(new ViewOptions(), _time);
        views.Pin(new DnsReserveTopic(), TestReplica.Token);
        using (var link = new TestLink(views, server))
        {
            Assert.Equal(RecordsMax, EntriesIn(link.Sync()));
            int sent = 0;
            for (int second = 0; second < 10; second++)
            {
                Replace(server, first: second * 100, count: 100);
                _time.Advance(TimeSpan.FromSeconds(1));
                sent += EntriesIn(link.Sync());
            }

            // The reserve has one pod of 18. Each that comes or goes there displaces another.
            Assert.InRange(sent, 1, 300);
        }

        Replace(server, first: 1000, count: 30);
        using var next = new TestLink(views, server);
        Assert.InRange(EntriesIn(next.Sync()), 0, RecordsMax / 5);
    }

    private static void Replace(TestReplica server, int first, int count)
    {
        for (int pod = first; pod < first + count; pod++)
        {
            server.Apply(new DeregisterCommand(NodeOf(pod), $"pod-{pod}", string.Empty));
            server.Apply(Register(Pods + pod, pod % Services));
        }
    }

    private static string NodeOf(int pod) => $"node-{pod % (Nodes - 1)}";

    private static RegisterCommand Register(int pod, int service) => new()
    {
        Node = new NodeRecord { Node = NodeOf(pod), Address = "10.0.0.1" },
        Service = new ServiceRecord { Node = NodeOf(pod), Id = $"pod-{pod}", Service = $"service-{service}", Port = 80 },
    };

    private static int EntriesIn(List<SubscribeResponse> responses) =>
        responses.SelectMany(static response => response.Updates).Sum(static update => update.Entries.Count);
}
