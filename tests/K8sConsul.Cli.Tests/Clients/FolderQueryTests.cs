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
}
