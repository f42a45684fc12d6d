using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Server.Subscriptions;

namespace K8sConsul.Benchmarks.Scenarios.Cost;

/// <summary>One changed check, while an agent holds few views or as many as it may. Half of the views are of missing services.</summary>
internal sealed class ManyViewsScenario : Scenario
{
    private const int FewViews = 10;
    private const int ManyViews = SubscriptionLimits.SubscriptionsPerStreamMax;

    private static readonly Row Few = CpuMeter.RowOf("change-10-views");
    private static readonly Row Many = CpuMeter.RowOf("change-4096-views");

    public override string Name => "many views";

    public override IReadOnlyList<Row> Rows => [Few, Many];

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        if (!contestant.IsK8sConsul)
        {
            return;
        }

        using Cluster cluster = Cluster.Start(contestant, directory, servers: 1);
        AgentProcess server = cluster.Servers[0];
        Fleet.ForEach(ManyViews / 2, service => Fleet.SetAsync(server, Fleet.Name(service), 1));
        sink.Add(Few, Measure(server, FewViews));
        sink.Add(Many, Measure(server, ManyViews));
    }

    private static double Measure(AgentProcess server, int views)
    {
        using var agent =
            new ViewHolder(server, Enumerable.Range(0, views).Select(static i => ((Topic)Topics.ServiceHealth, Fleet.Name(i))));
        double cost = CpuMeter.Measure(server, repetitions: 41, repetition =>
            Fleet.SetAsync(server, Fleet.Name(0), 1, repetition % 2 == 0 ? "critical" : "passing").GetAwaiter().GetResult());
        agent.RequireOpen();
        return cost;
    }
}
