namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>
/// Goal: ten times the input costs a read about ten times as much. Method: each generated read runs in a small and in a large form, and
/// the CPU time and the allocations of the process are compared. No other test runs meanwhile, because that would affect the CPU time.
/// </summary>
[FullTier(Part.Faults)]
[Collection(nameof(ReadCostTests))]
[CollectionDefinition(nameof(ReadCostTests), DisableParallelization = true)]
public sealed class ReadCostTests
{
    private const int SmallSize = 200;
    private const int SmallCount = SmallSize * ReadData.TagsPerUnit;

    [Fact]
    public Task Ten_times_the_data_and_the_parameters_cost_about_ten_times_as_much() =>
        RunAsync(UsualAndPlain, usesClient: false);

    [Fact]
    public Task The_same_holds_at_a_client_agent() => RunAsync(target => ReadShapes.Usual(target), usesClient: true);

    /// <summary>The data stays the same, because each term is evaluated for each row.</summary>
    [Fact]
    public Task Ten_times_the_terms_of_a_filter_cost_about_ten_times_as_much() =>
        RunAsync(target => ReadShapes.Filters(target, "=="), usesClient: false, growsData: false);

    [Fact]
    public Task Ten_times_the_patterns_of_a_filter_cost_about_ten_times_as_much() =>
        RunAsync(target => ReadShapes.Filters(target, "matches"), usesClient: false, growsData: false);

    [Fact]
    public Task Ten_times_the_length_or_the_number_of_any_parameter_costs_about_ten_times_as_much() =>
        RunAsync(ReadShapes.OfEachParameter, usesClient: false, growsData: false);

    internal static IEnumerable<ReadShape> UsualAndPlain(ReadTarget target) =>
        ReadShapes.Usual(target).Append(new ReadShape(target.ToString(), _ => target.ToString()));

    /// <param name="readTotal">Returns the work of the process so far.</param>
    internal static async Task CompareAsync(
        Func<ReadTarget, IEnumerable<ReadShape>> generate, Func<ReadCost> readTotal, bool usesClient, bool growsData)
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        await using ReadAgent? client = usesClient ? await server.StartClientAsync() : null;
        ReadAgent agent = client ?? server;
        var data = new ReadData(server);
        await data.GrowAsync(growsData ? SmallSize : 3);
        List<(ReadShape Shape, ReadCost Small)> cases = [];
        foreach (ReadShape shape in ReadTargets.Of(agent, data).SelectMany(generate))
        {
            cases.Add((shape, await ReadCost.OfAsync(agent, shape.UrlOf(SmallCount), readTotal)));
        }

        if (growsData)
        {
            await data.GrowAsync(10 * SmallSize);
        }

        List<string> failures = [];
        foreach ((ReadShape shape, ReadCost small) in cases)
        {
            if (await small.FindExcessAsync(agent, shape.UrlOf(10 * SmallCount), readTotal) is { } large)
            {
                failures.Add($"{shape.Name} costs {small}, and with ten times the input {large}");
            }
        }

        Assert.NotEmpty(cases);
        GeneratedReadTests.AssertNone(failures);
    }

    private static Task RunAsync(Func<ReadTarget, IEnumerable<ReadShape>> generate, bool usesClient, bool growsData = true) =>
        OwnProcess.RunAsync(process => CompareAsync(generate, () => new(process.CpuTime, process.AllocatedBytes), usesClient, growsData));
}
