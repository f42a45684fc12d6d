namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>The main cases of <see cref="ReadCostTests"/> without the CPU time, so that they can run on a busy machine.</summary>
[CiTier]
public sealed class ReadAllocationTests
{
    [Fact]
    public Task Ten_times_the_data_and_the_parameters_allocate_about_ten_times_as_much() =>
        RunAsync(ReadCostTests.UsualAndPlain, growsData: true);

    [Fact]
    public Task Ten_times_the_terms_of_a_filter_allocate_about_ten_times_as_much() =>
        RunAsync(target => ReadShapes.Filters(target, "=="), growsData: false);

    private static Task RunAsync(Func<ReadTarget, IEnumerable<ReadShape>> generate, bool growsData) => OwnProcess.RunAsync(
        process => ReadCostTests.CompareAsync(generate, () => new(TimeSpan.Zero, process.AllocatedBytes), usesClient: false, growsData));
}
