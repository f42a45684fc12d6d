using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Mesh;
using K8sConsul.Server.Acl.Replication;
using K8sConsul.Server.Tests.Writes;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Tests.Acl;

public sealed class ExpirationOffsetTests
{
    private const string Id = "aaaaaaaa-0000-4000-8000-000000000000";
    private const string Local = "2999-01-01T01:30:00+05:30";
    private const string Utc = "2998-12-31T20:00:00Z";

    [Fact]
    public async Task An_offset_is_kept_only_once_the_format_is_raised()
    {
        await using LoneServer server = await StartAsync();
        FormatVersion before = server.State.UsedVersion;
        Assert.Equal(Utc, await WriteAsync(server, "token", Local));
        Assert.Equal(before, server.State.UsedVersion);

        await RaiseFormatAsync(server);
        Assert.Equal(Local, await WriteAsync(server, $"token/{Id}", Local));
        Assert.Equal(Local, await WriteAsync(server, $"token/{Id}", Utc));
        Assert.Equal(Local, await WriteAsync(server, $"token/{Id}", string.Empty));
        Assert.Equal(Local, await WriteAsync(server, $"token/{Id}/clone", string.Empty));
    }

    /// <summary>Release 2.4 states no format version.</summary>
    [Theory]
    [InlineData("", 0)]
    [InlineData("&format=11", 0)]
    [InlineData("&format=12", 330)]
    public async Task A_secondary_gets_the_offset_only_if_it_uses_the_format_too(string format, int expectedMinutes)
    {
        await using LoneServer server = await StartAsync();
        await RaiseFormatAsync(server);
        await WriteAsync(server, "token", Local);

        string target = $"{AclReplicaEndpoints.Path}tokens?after={format.Replace("format", FormatVersions.Parameter)}";
        ApiRequest request = LoneServer.ToRequest(new GeneratedRequest("GET", target, []), new ApiSource("s", "dc1", string.Empty));
        using ApiResponse page = await server.Api.InvokeAsync(request, TestContext.Current.CancellationToken);

        TokenRecord copy = ReplicaPage.Read(page.Body.Span).OfType<TokenRecord>().Single(token => token.AccessorId == Id);
        Assert.Equal(expectedMinutes, copy.ExpirationOffsetMinutes);
        Assert.Equal(expectedMinutes != 0, copy.RequiredVersion() == FormatVersion.Release25);
    }

    [Theory]
    [InlineData(-30, "9999-12-31T22:30:00-00:30")]
    [InlineData(120, "9999-12-31T23:00:00Z")]
    [InlineData(-1440, "9999-12-31T23:00:00Z")]
    [InlineData(int.MinValue, "9999-12-31T23:00:00Z")]
    public void An_impossible_offset_gives_the_time_in_UTC(int minutes, string expected) =>
        Assert.Equal(expected, RecordJson.Time(new DateTimeOffset(9999, 12, 31, 23, 0, 0, TimeSpan.Zero), minutes));

    private static async Task<LoneServer> StartAsync() => await LoneServer.StartAsync((await StartingState.OfFirstFormatAsync()).State);

    private static async Task RaiseFormatAsync(LoneServer server) =>
        Assert.True((await server.SendAsync(new GeneratedRequest("PUT", "/v1/operator/raft/raise-format", []))).IsAccepted);

    /// <returns>The expiration time that a read then shows.</returns>
    private static async Task<string> WriteAsync(LoneServer server, string path, string expiration)
    {
        byte[] body = Encoding.UTF8.GetBytes($$"""{"AccessorID": "{{Id}}", "ExpirationTime": "{{expiration}}"}""");
        Reply written = await server.SendAsync(new GeneratedRequest("PUT", "/v1/acl/" + path, body));
        Assert.True(written.IsAccepted, written.ToString());
        string id = JsonNode.Parse(written.Text).Text("AccessorID");
        return JsonNode.Parse((await server.SendAsync(new GeneratedRequest("GET", "/v1/acl/token/" + id, []))).Text).Text("ExpirationTime");
    }
}
