using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios.Cost;

/// <summary>Measures the CPU time that an operation costs a server, including the work that goes on after the response.</summary>
internal static class CpuMeter
{
    /// <summary>A slow program gets fewer repetitions, so that the run ends.</summary>
    private const double BudgetMs = 1500;

    /// <summary>A server that uses less than this share of a core has nothing left to do.</summary>
    private const double IdleShare = 0.03;

    private static readonly TimeSpan ShortPause = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan BatchPause = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan LongPause = TimeSpan.FromMilliseconds(150);

    public static Row RowOf(string name) => Row.Cpu("cost-" + name);

    /// <summary>Returns the median in milliseconds. An unmeasured operation comes first.</summary>
    /// <param name="operation">Gets the number of the repetition, from 0.</param>
    public static double Measure(AgentProcess server, int repetitions, Action<int> operation)
    {
        operation(0);
        AwaitIdle(server, LongPause);
        var costs = new List<double>();
        while (costs.Count < repetitions && costs.Sum() < BudgetMs)
        {
            double before = server.Usage.CpuMs;
            operation(costs.Count + 1);
            AwaitIdle(server, ShortPause);

            // On a busy machine, a server that has much to do may get no CPU during a short pause.
            if (server.Usage.CpuMs - before > ShortPause.TotalMilliseconds)
            {
                AwaitIdle(server, LongPause);
            }

            costs.Add(server.Usage.CpuMs - before);
        }

        costs.Sort();
        return costs[costs.Count / 2];
    }

    /// <summary>Returns the sum in milliseconds, for operations that are too short to measure one by one.</summary>
    public static double MeasureBatch(AgentProcess server, IEnumerable<Action> operations)
    {
        AwaitIdle(server, BatchPause);
        double before = server.Usage.CpuMs;
        foreach (Action operation in operations)
        {
            operation();
        }

        AwaitIdle(server, BatchPause);
        return server.Usage.CpuMs - before;
    }

    private static void AwaitIdle(AgentProcess server, TimeSpan pause) => server.WaitFor("is idle", () =>
    {
        double before = server.Usage.CpuMs;
        Thread.Sleep(pause);
        return server.Usage.CpuMs - before <= pause.TotalMilliseconds * IdleShare;
    });
}
