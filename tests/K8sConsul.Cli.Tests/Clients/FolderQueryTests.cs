using K8sConsul.Contracts.Client;
using K8sConsul.Extensions;
using K8sConsul.Extensions.Agent;
using K8sConsul.Extensions.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Clients.Tests;

public sealed class FolderQueryTests
{
    /// <summary>The token has lost its permission when the second list is made, and has it again when the key is read alone.</summary>
    [Fact]
    public async Task A_list_that_lacked_a_readable_key_is_repeated_without_waiting_for_a_change()
    {
        const string Keys = """[{"Key": "app/a"}]""";
        List<bool> blocks = [];
        await using WebApplication agent = TestApplication.Builder().Build();
        agent.MapGet("/v1/kv/app/a", () => Keys);
        agent.MapGet("/v1/kv/app/", (HttpRequest request) =>
        {
            blocks.Add(request.Query.ContainsKey("index"));
            return blocks.Count == 2 ? "[]" : Keys;
        });
        await agent.StartAsync();
        using var connection = new AgentConnection(new ConsulOptions { Address = agent.Urls.Single() }, TimeProvider.System);
        var query = new FolderQuery(connection, "app/", QueryOptions.None);

        for (int read = 0; read < 3; read++)
        {
            Assert.Equal("app/a", Assert.Single(await query.NextAsync(CancellationToken.None)).Key);
        }

        Assert.Equal([false, true, false], blocks);
    }

    /// <summary>One key is deleted. Then the token loses its permission for another, so Consul sends all keys again.</summary>
    [Fact]
    public async Task Only_a_key_that_has_left_without_a_reported_deletion_is_read_alone()
    {
        Queue<string> pages = new(
        [
            """ "Full": true, "Entries": [{"Key": "app/a"}, {"Key": "app/b"}], "Deleted": [] """,
            """ "Full": false, "Entries": [], "Deleted": ["app/a"] """,
            """ "Full": true, "Entries": [], "Deleted": [] """,
            """ "Full": false, "Entries": [], "Deleted": [] """,
        ]);
        List<string> readAlone = [];
        await using WebApplication agent = TestApplication.Builder().Build();
        agent.MapGet("/v1/kv-changes/app/", () => $$"""{"Cursor": "c", "More": false, {{pages.Dequeue()}} }""");
        agent.MapGet("/v1/kv/app/{name}", (string name) =>
        {
            readAlone.Add(name);
            return Results.StatusCode(403);
        });
        await agent.StartAsync();
        using var connection = new AgentConnection(new ConsulOptions { Address = agent.Urls.Single() }, TimeProvider.System);
        var query = new FolderQuery(connection, "app/", QueryOptions.None);

        Assert.Equal(2, (await query.NextAsync(CancellationToken.None)).Count);
        Assert.Equal("app/b", Assert.Single(await query.NextAsync(CancellationToken.None)).Key);
        await Assert.ThrowsAsync<ConsulException>(() => query.NextAsync(CancellationToken.None));
        await Assert.ThrowsAsync<ConsulException>(() => query.NextAsync(CancellationToken.None));
        Assert.Equal(["b", "b"], readAlone);
    }
}
