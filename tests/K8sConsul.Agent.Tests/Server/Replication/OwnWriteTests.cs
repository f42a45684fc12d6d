using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Api;

namespace K8sConsul.Server.Tests.Replication;

/// <summary>A secondary datacenter either reads what it has just written, or has said that it may not.</summary>
[Collection(nameof(SecuredAgents))]
public sealed class OwnWriteTests(SecuredAgents agents)
{
    /// <summary>The writes without a warning.</summary>
    private int _confirmed;

    [Theory]
    [InlineData("acl/policy", "ID")]
    [InlineData("acl/role", "ID")]
    [InlineData("acl/token", "AccessorID")]
    public async Task An_ACL_record_is_read_after_each_write(string path, string idField)
    {
        string name = path.EndsWith("token", StringComparison.Ordinal) ? string.Empty : $"{Guid.NewGuid()}";
        (string created, string? warning) = await WriteAsync(agents.Replicating, $"PUT {path}", new { Name = name });
        string record = $"{path}/{JsonNode.Parse(created).Text(idField)}";
        await AssertReadAsync(warning, record, read => read.Status == 200);

        (_, warning) = await WriteAsync(agents.Replicating, $"PUT {record}", new { Name = name, Description = "changed" });
        await AssertReadAsync(warning, record, read => read.Body.Contains("changed", StringComparison.Ordinal));

        (_, warning) = await WriteAsync(agents.Replicating, $"DELETE {record}");
        await AssertReadAsync(warning, record, read => read.Status != 200);
        Assert.NotEqual(0, _confirmed);
    }

    [Fact]
    public async Task Entries_and_intentions_are_read_after_simultaneous_writes()
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(i => WriteEntryAndIntentionAsync($"own-write-{i}")));

        Assert.NotEqual(0, _confirmed);
    }

    /// <summary>This datacenter has no replication token, and does not replicate tokens.</summary>
    [Fact]
    public async Task A_copy_that_fails_gives_a_warning_only_to_a_write_that_needs_it()
    {
        const string NotCopied = "may not have copied";
        OurAgent client = agents.SecondaryClient;
        Assert.Contains(NotCopied, (await WriteAsync(client, "PUT acl/policy", new { Name = Guid.NewGuid() })).Warning);
        Assert.Null((await WriteAsync(client, "PUT acl/policy?dc=dc1", new { Name = Guid.NewGuid() })).Warning);
        Assert.Null((await WriteAsync(client, "PUT acl/token", new { })).Warning);

        string? both = (await WriteAsync(client, $"DELETE acl/policy/{Guid.NewGuid()}")).Warning;
        Assert.Matches($"{NotCopied}.*%0AThere is no such policy", both);
    }

    private static async Task<(string Body, string? Warning)> WriteAsync(OurAgent agent, string line, object? body = null)
    {
        await agent.UntilAsync("the primary is known", async () => await agent.StatusAsync(AclHttp.Root, "GET acl/policies?dc=dc1") == 200);
        string[] parts = line.Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), "/v1/" + parts[1]);
        request.Content = body is null ? null : new StringContent(JsonSerializer.Serialize(body));
        using HttpResponseMessage response = await agent.Http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{line}: {text}");
        return (text, response.Headers.TryGetValues(ResponseWarnings.Header, out IEnumerable<string>? values) ? values.Single() : null);
    }

    private async Task WriteEntryAndIntentionAsync(string name)
    {
        string intention = $"connect/intentions/exact?source=a&destination={name}";
        (_, string? warning) = await WriteAsync(agents.Replicating, "PUT config", new { Kind = "service-defaults", Name = name });
        await AssertReadAsync(warning, $"config/service-defaults/{name}", read => read.Status == 200);

        (_, warning) = await WriteAsync(agents.Replicating, $"PUT {intention}", new { Action = "deny" });
        await AssertReadAsync(warning, intention, read => read.Status == 200);

        await WriteAsync(agents.Replicating, $"DELETE {intention}");
        (_, warning) = await WriteAsync(agents.Replicating, $"DELETE config/service-defaults/{name}");
        await AssertReadAsync(warning, $"config/service-defaults/{name}", read => read.Status == 404);
    }

    /// <param name="warning">On a busy machine, the wait may have ended first.</param>
    private async Task AssertReadAsync(string? warning, string path, Predicate<(int Status, string Body)> isCurrent)
    {
        (int Status, string Body) read = await agents.Replicating.SendAsync(AclHttp.Root, $"GET {path}");
        Assert.True(warning is not null || isCurrent(read), $"{path}: {read}");
        Interlocked.Add(ref _confirmed, warning is null ? 1 : 0);
    }
}
