namespace K8sConsul.EndToEnd.Tests.Size;

[FullTier(Part.Size)]
[Collection(nameof(AloneCollection))]
public sealed class TenthSizeTests() : SizeTests(divisor: 10);

[FullTier(Part.Size)]
[Collection(nameof(AloneCollection))]
public sealed class WholeSizeTests() : SizeTests(divisor: 1)
{
    // These have sizes of their own, so they run only once.
    [Fact]
    public Task A_new_service_costs_an_agent_no_more_bytes_among_1000_services_than_among_100() => CompareMeshesAsync();

    [Fact]
    public Task An_agent_past_its_limit_forwards_the_reads_that_do_not_fit_and_keeps_its_other_views() => OverfillAgentAsync();
}

/// <summary>Each program at Kubernetes's own limits, under the chart's memory limit. docs/operate/sizing.md relies on these.</summary>
/// <remarks>
/// The bound on the bytes of a change grows with the number of readers that the change concerns, and not with the data that they already
/// have. Processor time is only printed.
/// </remarks>
public abstract partial class SizeTests(int divisor) : IAsyncDisposable
{
    private const int KiB = 1024;

    /// <summary>A row has the median of this many changes, which leaves out periodic work.</summary>
    private const int Changes = 5;

    private const string Header = """
        | program | scenario | limit, MiB | private, MiB | peak resident, MiB | change | CPU, ms | bytes |
        |---|---|--:|--:|--:|---|--:|--:|

        """;

    private readonly SizeSite _site = new();

    private int Services => Scaled(5000);

    public async ValueTask DisposeAsync()
    {
        if (TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(_site.Logs);
        }

        await _site.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <param name="countBytes">Returns the bytes that the program has exchanged so far.</param>
    /// <param name="change">Gets a number from 0, and completes when the change has taken effect.</param>
    private static async Task<Cost> MeasureAsync(LimitedProgram program, Func<long> countBytes, Func<int, Task> change)
    {
        List<Cost> costs = [];
        for (int number = 0; number < Changes; number++)
        {
            var before = new Cost(program.ProcessorTime, countBytes());
            await change(number);
            costs.Add(new Cost(program.ProcessorTime - before.Processor, countBytes() - before.Bytes));
        }

        return new Cost(MedianOf(costs.Select(static cost => cost.Processor)), MedianOf(costs.Select(static cost => cost.Bytes)));

        static T MedianOf<T>(IEnumerable<T> values) => values.Order().ElementAt(Changes / 2);
    }

    /// <summary>Prints a row, and adds it to the file that <c>.ci/full</c> names. Then it checks the memory and the bytes.</summary>
    private static void Report(LimitedProgram program, string scenario, string change, Cost cost, long bytesMax)
    {
        string row = $"| {program.Name} | {scenario} | {program.LimitMebibytes} | {program.PrivateMebibytes:0} "
            + $"| {program.PeakMebibytes:0} | {change} | {cost.Processor.TotalMilliseconds:N1} | {cost.Bytes:N0} |";
        TestContext.Current.TestOutputHelper!.WriteLine(row);
        if (Environment.GetEnvironmentVariable("K8SCONSUL_SIZE_TABLE") is { Length: > 0 } table)
        {
            File.AppendAllText(table, $"{(File.Exists(table) ? "" : Header)}{row}\n");
        }

        program.AssertHasRoom();
        Assert.InRange(cost.Bytes, 1, bytesMax);
    }

    private int Scaled(int whole) => whole / divisor;

    private sealed record Cost(TimeSpan Processor, long Bytes);
}
