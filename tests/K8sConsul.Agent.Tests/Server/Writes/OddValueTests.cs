using System.Text;
using K8sConsul.Agent.Tests.Requests;

namespace K8sConsul.Server.Tests.Writes;

/// <summary>The faults that <see cref="GeneratedWriteTests"/> has found in endpoints.</summary>
public sealed class OddValueTests
{
    [Theory]
    [InlineData("-1e10")]
    [InlineData("-1.7e308")]
    public async Task A_lock_delay_far_below_zero_stays_negative(string seconds)
    {
        await using LoneServer server = await StartAsync();

        Reply created = await SendAsync(server, "PUT", "/v1/session/create", $$"""{"Node": "big", "LockDelay": {{seconds}} }""");

        Assert.Equal(200, created.Status);
        Assert.Contains("\"LockDelay\":-9223372036000000000,", (await SendAsync(server, "GET", "/v1/session/list")).Text);
    }

    [Fact]
    public async Task Null_in_the_metadata_of_a_peering_is_an_empty_string()
    {
        const string Peering = """{"PeerName": "a", "ServerExternalAddresses": ["http://127.0.0.1"], "Meta": {"b": null}}""";
        await using LoneServer server = await StartAsync();

        await SendAsync(server, "POST", "/v1/peering/token", Peering);

        Assert.Contains("\"Meta\":{\"b\":\"\"}", (await SendAsync(server, "GET", "/v1/peering/a")).Text);
    }

    [Fact]
    public async Task A_coordinate_with_NUL_in_its_segment_is_refused()
    {
        const string Coordinate = """{"Node": "big", "Segment": "a\u0000", "Coord": {"Vec": [0, 0, 0, 0, 0, 0, 0, 0]}}""";
        await using LoneServer server = await StartAsync();

        Reply reply = await SendAsync(server, "PUT", "/v1/coordinate/update", Coordinate);

        Assert.Equal(new Reply(400, "the coordinate cannot be stored: its segment must not contain a NUL character"), reply);
    }

    private static async Task<LoneServer> StartAsync() => await LoneServer.StartAsync((await StartingState.OfFirstFormatAsync()).State);

    private static Task<Reply> SendAsync(LoneServer server, string method, string path, string body = "") =>
        server.SendAsync(new GeneratedRequest(method, path, Encoding.UTF8.GetBytes(body)));
}
