using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using K8sConsul.Mesh;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>
/// Goal: no write that a server accepts can stop it, spoil its backups or leave a record that cannot be read or deleted. Method: requests
/// are generated from the examples that the routes declare, and <see cref="WriteTrial"/> checks each on a server of its own. For the
/// routes of an agent, <see cref="RegistrationTrial"/> does.
/// </summary>
public sealed class GeneratedWriteTests
{
    private const int FailuresShownMax = 20;

    private static readonly Lazy<Task<StartingState>> _small = new(StartingState.SmallAsync);
    private static readonly Lazy<Task<StartingState>> _large = new(StartingState.LargeAsync);
    private static readonly IReadOnlyList<DeclaredExample> _all = DeclaredExample.OfWrites;
    private static readonly IReadOnlyList<DeclaredExample> _ofAgent = RegistrationTrial.Examples;
    private static readonly DeclaredExample[] _usingData = [.. _all.Where(declared => declared.UsesExistingData)];

    /// <summary>Fails for a new write route until it declares an example that works, or a reason for having none.</summary>
    [Fact]
    public async Task Every_write_route_stores_its_examples() =>
        await RunAsync(await _small.Value, Unseeded(_all.Concat(_ofAgent).Select(Unchanged)), mustBeStored: true);

    [Fact]
    public void Every_kind_of_config_entry_has_an_example() => Assert.All(
        ConfigEntryKinds.Names.Where(ConfigEntryKinds.IsSupported),
        kind => Assert.Contains(_all, declared => declared.Example.Body.Contains($"\"Kind\": \"{kind}\"")));

    [Fact]
    public async Task Two_long_lists_are_refused_or_harmless() =>
        await RunAsync(await _small.Value, Unseeded(_all.SelectMany(RequestGenerator.WithTwoLongLists)));

    [Fact]
    public async Task Deep_records_are_refused_or_harmless() =>
        await RunAsync(await _small.Value, Unseeded(_all.Concat(_ofAgent).SelectMany(RequestGenerator.AtEachDepth)));

    [Fact]
    public async Task Deep_records_are_refused_or_harmless_in_a_state_that_a_restore_converts() =>
        await RunAsync(await StartingState.OfFirstFormatAsync(), Unseeded(_all.SelectMany(RequestGenerator.AtEachDepth)));

    [Fact]
    [CiTier]
    public async Task A_large_state_takes_the_examples_that_use_its_data() =>
        await RunAsync(await _large.Value, Unseeded(_usingData.Select(Unchanged)), mustBeStored: true);

    [Fact]
    [CiTier]
    public async Task The_longest_transactions_on_a_large_state_are_refused_or_harmless() =>
        await RunAsync(await _large.Value, Unseeded(_usingData.SelectMany(declared => RequestGenerator.WithListsOf(declared, 128))));

    [Theory]
    [InlineData(0, 200)]
    [CiTierData(200, 800)]
    [Searched]
    public async Task Seeded_writes_are_refused_or_harmless(int offset, int count) =>
        await RunAsync(await _small.Value, Seeded(_all, FreshSeed.Or(1) + offset, count));

    [Theory]
    [InlineData(0, 40)]
    [CiTierData(40, 200)]
    [Searched]
    public async Task Seeded_writes_at_an_agent_are_refused_or_harmless(int offset, int count) =>
        await RunAsync(await _small.Value, Seeded(_ofAgent, FreshSeed.Or(1) + offset, count));

    [Fact]
    [FullTier(Part.Faults)]
    public Task Extreme_values_in_each_field_are_refused_or_harmless() => RunExtremesAsync(_all.Concat(_ofAgent));

    /// <summary>The reads of other callers compute with these values.</summary>
    [Fact]
    [CiTier]
    public Task Extreme_coordinates_are_refused_or_harmless() =>
        RunExtremesAsync(_all.Where(declared => declared.Route.Path == "/v1/coordinate/update"));

    [Fact]
    [FullTier(Part.Faults)]
    public async Task Writes_of_many_seeds_are_refused_or_harmless()
    {
        FreshSeed seed = FreshSeed.Take(fallback: 1_000_000);
        await RunAsync(await _small.Value, Seeded(_all, seed.Value, count: 10_000), replay: seed.Replay);
    }

    [Fact]
    [FullTier(Part.Faults)]
    [Searched]
    public async Task Seeded_writes_on_a_large_state_are_refused_or_harmless()
    {
        FreshSeed seed = FreshSeed.Take(fallback: 1_000_000);
        await RunAsync(await _large.Value, Seeded(_usingData, seed.Value, count: 150), replay: seed.Replay);
    }

    /// <summary>The seed adds 127 failing checks 20 times to a node with 500 instances, each of which has a health history.</summary>
    [Fact]
    [CiTier]
    public async Task Thousands_of_failing_checks_on_a_large_node_are_harmless() =>
        await RunAsync(await _large.Value, Seeded(_usingData, first: 809178055, count: 1), mustBeStored: true);

    private static async Task RunExtremesAsync(IEnumerable<DeclaredExample> examples)
    {
        StartingState start = await (await _small.Value).WithEveryParameterAsync();
        Assert.Contains(start.VariedReads, read => read.Target.Contains("/health/service/web?") && read.Target.Contains("near=big"));
        await RunAsync(start, Unseeded(examples.SelectMany(RequestGenerator.WithEachExtreme)));
    }

    private static RequestCase Unchanged(DeclaredExample declared) => new(declared, []);

    private static IEnumerable<(string, RequestCase)> Unseeded(IEnumerable<RequestCase> cases) =>
        cases.Select(generated => ("without a seed", generated));

    private static IEnumerable<(string, RequestCase)> Seeded(IReadOnlyList<DeclaredExample> examples, int first, int count) =>
        Enumerable.Range(first, count).Select(seed => ($"seed {seed}", RequestGenerator.FromSeed(examples, seed)));

    private static async Task RunAsync(
        StartingState start, IEnumerable<(string Origin, RequestCase Case)> cases, bool mustBeStored = false, string replay = "")
    {
        List<string> failures = [];
        int sent = 0;
        int stored = 0;
        foreach ((string origin, RequestCase generated) in cases.TakeWhile(_ => failures.Count < FailuresShownMax))
        {
            sent++;
            Exception? failure = await Record.ExceptionAsync(async () =>
            {
                Reply? refusal = generated.Declared.Operation.Scope == ApiScope.Agent
                    ? await RegistrationTrial.RunAsync(start, generated)
                    : await WriteTrial.RunAsync(start, generated);
                Assert.False(mustBeStored && refusal is not null, $"nothing was stored: {refusal}");
                stored += refusal is null ? 1 : 0;
            });
            if (failure is not null)
            {
                string place = string.Join('\n', failure.StackTrace!.Split('\n').Where(line => line.Contains("K8sConsul")).Take(3));
                failures.Add($"{origin}: {generated}\n   {failure.GetType().Name}: {Reply.Shorten(failure.Message)}\n{place}");
            }
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{stored} of {sent} cases were stored");
        Assert.True(failures.Count == 0, $"{failures.Count} of {sent} cases have failed. {replay}\n{string.Join('\n', failures)}");
        SeedCoverage.Require(sent > 0 && stored >= sent / 10, $"only {stored} of {sent} cases were stored");
    }
}
