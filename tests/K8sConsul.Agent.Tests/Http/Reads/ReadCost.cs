namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>The work of the whole process: for one read, or since its start.</summary>
/// <param name="Cpu">Zero if the test compares only allocations.</param>
internal readonly record struct ReadCost(TimeSpan Cpu, long AllocatedBytes)
{
    /// <summary>Ten times the input may cost this many times as much. Quadratic work would cost a hundred times as much.</summary>
    private const int FactorMax = 30;

    /// <summary>These two cover the coarse CPU clocks of some systems, and a cache that holds only the smaller response.</summary>
    private const long SlackBytes = 4 * 1024 * 1024;
    private static readonly TimeSpan _slackCpu = TimeSpan.FromMilliseconds(40);

    /// <summary>Collections, the JIT compiler and the agent's loops only add to a sample, so the least of several counts.</summary>
    private const int SamplesMax = 8;

    /// <summary>Measures the small form of a read. The first sample includes the compilation of its code.</summary>
    public static async Task<ReadCost> OfAsync(ReadAgent agent, string url, Func<ReadCost> readTotal) =>
        Least(await SampleAsync(agent, url, readTotal), await SampleAsync(agent, url, readTotal));

    /// <summary>Measures a read with ten times the input of this one.</summary>
    /// <returns>Its cost if that is too high; otherwise null.</returns>
    public async Task<ReadCost?> FindExcessAsync(ReadAgent agent, string url, Func<ReadCost> readTotal)
    {
        ReadCost least = await SampleAsync(agent, url, readTotal);
        for (int samples = 1; samples < SamplesMax && !Allows(least); samples++)
        {
            least = Least(least, await SampleAsync(agent, url, readTotal));
        }

        return Allows(least) ? null : least;
    }

    public override string ToString() => $"{Cpu.TotalMilliseconds:0.0} ms and {AllocatedBytes / 1024} KiB";

    private static async Task<ReadCost> SampleAsync(ReadAgent agent, string url, Func<ReadCost> readTotal)
    {
        ReadCost before = readTotal();
        GeneratedReadTests.AssertExpected(url, await agent.GetAsync(url));
        ReadCost after = readTotal();
        return new ReadCost(after.Cpu - before.Cpu, Math.Max(after.AllocatedBytes - before.AllocatedBytes, 0));
    }

    private static ReadCost Least(ReadCost first, ReadCost second) =>
        new(first.Cpu < second.Cpu ? first.Cpu : second.Cpu, Math.Min(first.AllocatedBytes, second.AllocatedBytes));

    private bool Allows(ReadCost large) =>
        large.Cpu <= (Cpu * FactorMax) + _slackCpu && large.AllocatedBytes <= (AllocatedBytes * FactorMax) + SlackBytes;
}
