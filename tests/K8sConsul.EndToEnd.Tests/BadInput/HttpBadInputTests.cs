using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.BadInput;

/// <summary>
/// Requests that nobody should send, to our agent and to the real one: the same answer, no stack frames anywhere, and nothing lost.
/// </summary>
public sealed partial class HttpBadInputTests(AgentPair pair, ITestOutputHelper output) : IClassFixture<AgentPair>
{
    private static readonly Dictionary<string, HttpCase> Cases = new(StringComparer.Ordinal);

    static HttpBadInputTests()
    {
        foreach (HttpCase one in JsonCases.All().Concat(SizeCases.All()).Concat(ParameterCases.All()).Concat(PathCases.All()).Concat(ProtocolCases.All()))
        {
            Cases.Add(one.Name, KnownDifferences.Mark(one));
        }
    }

    public static IEnumerable<TheoryDataRow<string>> Names => Cases.Keys.Select(name => new TheoryDataRow<string>(name));

    [Theory]
    [FullTier(Part.Faults)]
    [MemberData(nameof(Names))]
    public async Task The_answer_is_that_of_the_real_program(string name)
    {
        HttpCase one = Cases[name];
        RawAnswer ours = await RawHttp.ExchangeAsync(pair.Ours.HttpPort, one.Pieces);
        output.WriteLine("ours: " + ours);
        AgentPair.AssertNoStackFrames(ours.Body);
        await pair.AssertUnharmedAsync();
        RealConsulProgram.Locate();
        RawAnswer theirs = await RawHttp.ExchangeAsync(pair.Real!.HttpPort, one.Pieces);
        output.WriteLine("real: " + theirs);
        Assert.Equal(await RegisteredAsync(pair.Real), await RegisteredAsync(pair.Ours));
        if (one.Differs is not null)
        {
            await pair.ResetKeysAsync();
            Assert.Equal((one.Ours, one.Theirs), (ours.Status, theirs.Status));
            return;
        }

        Assert.Equal(Comparable(WithNotFound(theirs)), Comparable(ours));
    }

    /// <summary>The real one forgets the check that is there when its replacement is refused; ours goes on with it.</summary>
    [Fact]
    [FullTier(Part.Faults)]
    public async Task A_refused_registration_leaves_the_check_that_it_would_replace()
    {
        RealConsulProgram.Locate();
        foreach ((AgentProcess agent, bool isKept) in new[] { (pair.Ours, true), (pair.Real!, false) })
        {
            using HttpResponseMessage good = await agent.Http.PutAsync("/v1/agent/check/register", new StringContent("""{"Name":"replaced","TTL":"1h"}"""));
            Assert.Equal(HttpStatusCode.OK, good.StatusCode);
            using HttpResponseMessage bad = await agent.Http.PutAsync("/v1/agent/check/register", new StringContent("""{"Name":"replaced","Args":["true"],"Interval":"5s"}"""));
            Assert.Equal(HttpStatusCode.InternalServerError, bad.StatusCode);
            Assert.Equal(isKept, (await RegisteredAsync(agent)).Contains("replaced", StringComparison.Ordinal));
            using HttpResponseMessage gone = await agent.Http.PutAsync("/v1/agent/check/deregister/replaced", content: null);
            Assert.DoesNotContain("replaced", await RegisteredAsync(agent), StringComparison.Ordinal);
        }
    }

    /// <summary>What a check reports may be of any length. It is cut once, in bytes, to what both agent and check allow.</summary>
    [Theory]
    [FullTier(Part.Faults)]
    [InlineData("x", 5_000_000)]
    [InlineData("aé", 3_000)]
    public async Task A_long_output_is_taken_and_cut_as_by_the_real_program(string text, int times)
    {
        RealConsulProgram.Locate();
        string report = JsonSerializer.Serialize(new { Status = "passing", Output = string.Concat(Enumerable.Repeat(text, times)) });
        foreach (string size in (string[])["0", "10", "8192"])
        {
            string[] kept = await Task.WhenAll(new[] { pair.Ours, pair.Real! }.Select(agent => KeptAsync(agent, size, report)));
            Assert.Equal(kept[1], kept[0]);
            Assert.Contains(" ... (captured ", kept[0], StringComparison.Ordinal);
        }
    }

    /// <summary>Nobody sends so much to an endpoint but by mistake; who does learns what is allowed.</summary>
    [Fact]
    public async Task A_body_beyond_the_limit_is_refused_with_the_limit()
    {
        RawAnswer answer = await RawHttp.ExchangeAsync(
            pair.Ours.HttpPort, "PUT /v1/agent/check/update/any HTTP/1.1\r\nHost: a\r\nContent-Length: 33554433\r\n\r\n"u8.ToArray());
        Assert.Equal((413, "Request body (33554433 bytes) too large, max size: 33554432 bytes", true), (answer.Status, answer.Body, answer.Closed));
    }

    /// <summary>What is left of a report to a check that allows so many bytes.</summary>
    private static async Task<string> KeptAsync(AgentProcess agent, string size, string report)
    {
        using HttpResponseMessage registered = await agent.Http.PutAsync(
            "/v1/agent/check/register", new StringContent($$"""{"ID":"long","Name":"long","TTL":"1h","OutputMaxSize":{{size}}}"""));
        Assert.Equal(HttpStatusCode.OK, registered.StatusCode);
        using HttpResponseMessage taken = await agent.Http.PutAsync("/v1/agent/check/update/long", new StringContent(report));
        Assert.Equal(HttpStatusCode.OK, taken.StatusCode);
        using JsonDocument checks = JsonDocument.Parse(await agent.Http.GetStringAsync("/v1/agent/checks"));
        string output = checks.RootElement.GetProperty("long").GetProperty("Output").GetString()!;
        using HttpResponseMessage gone = await agent.Http.PutAsync("/v1/agent/check/deregister/long", content: null);
        Assert.Equal(HttpStatusCode.OK, gone.StatusCode);
        return output;
    }

    /// <summary>What an agent has of its own: a request must not be taken by one program only, or later ones are answered differently.</summary>
    private static async Task<string> RegisteredAsync(AgentProcess agent)
    {
        var names = new StringBuilder();
        foreach (string kind in (string[])["services", "checks"])
        {
            using JsonDocument found = JsonDocument.Parse(await agent.Http.GetStringAsync("/v1/agent/" + kind));
            names.Append(kind).Append(": ").AppendJoin(' ', found.RootElement.EnumerateObject().Select(one => one.Name).Order(StringComparer.Ordinal)).Append('\n');
        }

        return names.ToString();
    }

    private static string Comparable(RawAnswer answer) =>
        Unstable().Replace((answer with { Body = LaterOutput.Remove(answer.Body) }).ToString(), "#");

    /// <summary>Releases after 1.8.7 respond with 404 to a request about a check or service that does not exist.</summary>
    private static RawAnswer WithNotFound(RawAnswer real) => real.Body.Split('"') switch
    {
        ["CheckID ", var id, " does not have associated TTL"] =>
            real with { Status = 404, Body = $"Unknown check ID \"{id}\". Ensure that the check ID is passed, not the check name." },
        ["ServiceID ", _, " does not exist"] => real with { Status = 404 },
        _ => real,
    };

    /// <summary>What no two agents have in common: identities, indexes and addresses of clients.</summary>
    [GeneratedRegex("""[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}|"(Create|Modify|Raft)?Index": ?[0-9]+|127\.0\.0\.1:[0-9]+""")]
    private static partial Regex Unstable();
}
