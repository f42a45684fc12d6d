using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>
/// Goal: no parameter makes a read fail with an unexpected exception. Method: reads are generated for every route of the HTTP port, and
/// sent to a server and through a client agent.
/// </summary>
public sealed class GeneratedReadTests
{
    /// <summary>Values at and around bounds, and those that code may treat specially, as they are written in a URL.</summary>
    private static readonly string[] _oddValues =
    [
        "", "%20", "%C0%80", "%FF", "%ED%A0%80", "%C4%B0", "%F0%9F%98%80", "%0A", "%22", "*", "%2F", ":", ".", "a%2Fb%2Fc", "%25zz", "true",
        "web", "_agent", "0", "-1", "1", "0.5", "2147483647", "2147483648", "9223372036854775807", "18446744073709551615",
        "18446744073709551616", "1e999", "1ns", "-1h", "2562047h47m16.854775807s", "-2562047h", "0001-01-01T00:00:00Z",
        "9999-12-31T23:59:59.999999999-23:59", "00000000-0000-0000-0000-000000000000", new string('a', 600),
    ];

    /// <summary>Fails for a new route until <see cref="ReadTargets"/> knows a read of it that works.</summary>
    [Fact]
    public async Task Every_read_route_has_a_read_that_finds_data()
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        var data = new ReadData(server);
        await data.GrowAsync(3);

        List<string> failures = [];
        foreach (ReadTarget target in ReadTargets.Of(server, data))
        {
            Reply reply = await server.GetAsync(target.ToString());
            if (reply.Status != 200 && !ReadTargets.WithoutData.Contains(target.Route.Path))
            {
                failures.Add($"{target} gets {reply}");
            }
        }

        AssertNone(failures);
        Assert.Contains("node-meta", ReadParameters.Repeatable);
        Assert.Contains(server.Routes, route => route.Path == "/v1/agent/self");
    }

    [Fact]
    [Searched]
    public Task A_few_odd_reads_fail_in_no_unexpected_way() => RunAsync(target => Seeded(target, FreshSeed.Or(1), count: 12));

    [Fact]
    [FullTier(Part.Faults)]
    public Task Many_odd_reads_fail_in_no_unexpected_way()
    {
        FreshSeed seed = FreshSeed.Take(fallback: 1_000_000);
        TestContext.Current.TestOutputHelper?.WriteLine(seed.Replay);
        return RunAsync(target => Seeded(target, seed.Value, count: 300));
    }

    [Fact]
    [FullTier(Part.Faults)]
    public Task No_odd_value_of_any_parameter_fails_a_read_in_an_unexpected_way() => RunAsync(
        target => from name in NamesOf(target) from value in _oddValues select target.With($"{name}={value}"), usesClient: false);

    [Fact]
    public Task No_odd_argument_fails_a_read_in_an_unexpected_way() => RunAsync(
        target => _oddValues.Where(_ => target.HasArgument).Select(value => (target with { Argument = value }).With("exact-path")),
        usesClient: false);

    /// <summary>Consul also answers a caller's mistakes with status 500, so only the text shows an exception.</summary>
    internal static void AssertExpected(string url, Reply reply) => Assert.False(IsUnexpected(reply), $"{Reply.Shorten(url)} gets {reply}");

    internal static void AssertNone(List<string> failures) =>
        Assert.True(failures.Count == 0, $"{failures.Count} reads have failed:\n{string.Join('\n', failures.Take(40))}");

    private static bool IsUnexpected(Reply reply) =>
        reply.Status == 500
        && (reply.Text.StartsWith("internal error", StringComparison.Ordinal)
            || reply.Text.StartsWith("rpc error making call", StringComparison.Ordinal));

    /// <summary>A long wait would be no fault, but the test would have to sit it out.</summary>
    private static string[] NamesOf(ReadTarget target) => [.. ReadParameters.Of(target).Where(name => name != "wait")];

    private static IEnumerable<string> Seeded(ReadTarget target, int seed, int count)
    {
        var random = new SeededRandom((ulong)(seed + target.Route.Path.Sum(letter => letter)));
        string[] names = NamesOf(target);
        for (int i = 0; i < count; i++)
        {
            ReadTarget varied = target.HasArgument && random.Next(4) == 0 ? target with { Argument = Pick(_oddValues) } : target;
            IEnumerable<string> parameters = Enumerable.Range(0, 1 + random.Next(6)).Select(_ => $"{Pick(names)}={Pick(_oddValues)}");
            yield return varied.With(string.Join('&', parameters));
        }

        string Pick(string[] choices) => choices[random.Next(choices.Length)];
    }

    private static async Task RunAsync(Func<ReadTarget, IEnumerable<string>> generate, bool usesClient = true)
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        await using ReadAgent client = await server.StartClientAsync();
        var data = new ReadData(server);
        await data.GrowAsync(3);

        List<string> failures = [];
        int sent = 0;
        int succeeded = 0;
        foreach (ReadAgent agent in usesClient ? new[] { server, client } : [server])
        {
            foreach (string url in ReadTargets.Of(agent, data).SelectMany(generate))
            {
                Reply reply = await GetAsync(agent, url);
                sent++;
                succeeded += reply.Status == 200 ? 1 : 0;
                if (IsUnexpected(reply))
                {
                    failures.Add($"{url} gets {reply}");
                }
            }
        }

        AssertNone(failures);
        Assert.True(succeeded > sent / 10, $"only {succeeded} of {sent} reads have succeeded");
    }

    private static async Task<Reply> GetAsync(ReadAgent agent, string url)
    {
        try
        {
            return await agent.GetAsync(url);
        }
        catch (Exception failure) when (failure is HttpRequestException or TimeoutException or TaskCanceledException)
        {
            return new Reply(500, $"internal error: the response did not arrive: {failure.Message}");
        }
    }
}
