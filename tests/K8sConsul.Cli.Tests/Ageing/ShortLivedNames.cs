using System.Text.Json.Nodes;

namespace K8sConsul.Cli.Tests.Ageing;

/// <summary>Creates things under new names at a client agent, uses them in ways that leave traces, and removes them.</summary>
internal sealed class ShortLivedNames(AgeingDatacenter datacenter)
{
    public const int PerRound = 5;

    /// <summary>They run at once, so that they share their commits and their waits for timers.</summary>
    public const int RoundsPerBatch = 20;

    public const int PerBatch = PerRound * RoundsPerBatch;

    /// <summary>A certificate takes long to make, and is so large that a leak of fewer still shows.</summary>
    private const int RoundsPerLeaf = 4;

    private int _rounds;

    public Task RunBatchAsync()
    {
        int first = _rounds;
        _rounds += RoundsPerBatch;
        return Task.WhenAll(Enumerable.Range(first, RoundsPerBatch).Select(RunRoundAsync));
    }

    /// <summary>Two stores keep what is gone until they are full. Growth is a leak only after both have dropped their first name.</summary>
    public async Task AssertStoresAreFullAsync()
    {
        string history = (await datacenter.GetAsync("health/history/node-0"))!.ToJsonString();
        Assert.False(history.Contains("node-0", StringComparison.Ordinal), "the history of health is still filling: use more names");

        // The query is deleted, so only the cache could respond.
        Exception? refusal = await Record.ExceptionAsync(() => datacenter.GetAsync("query/query-0/execute?cached"));
        Assert.True(refusal is not null, "the cache of query results is still filling: use more names");
        Assert.Contains(": 404 ", refusal.Message, StringComparison.Ordinal);
    }

    private Task RunRoundAsync(int round) => Task.WhenAll(
        NodeAsync($"node-{round}", $"127.1.{round / 250 % 250}.{(round % 250) + 1}"),
        LocalServiceAsync($"local-{round}"),
        KeyAsync($"key-{round}"),
        TokenAsync($"pod-{round}", getsLeaf: round % RoundsPerLeaf == 0),
        QueryAsync($"query-{round}"));

    private async Task NodeAsync(string name, string address)
    {
        await datacenter.PutAsync("catalog/register", $$"""
            {
              "Node": "{{name}}", "Address": "{{address}}",
              "Service": { "Service": "{{name}}", "Port": 80 },
              "Check": { "Name": "{{name}}", "ServiceID": "{{name}}", "Status": "passing" }
            }
            """);
        Assert.Equal(1, await datacenter.ResolveAsync(name));
        await datacenter.GetAsync($"health/service/{name}");
        await datacenter.GetAsync($"catalog/service/{name}?cached");
        await datacenter.PutAsync("catalog/deregister", $$"""{ "Node": "{{name}}" }""");
    }

    private async Task LocalServiceAsync(string name)
    {
        await datacenter.PutAsync("agent/service/register", $$"""{ "Name": "{{name}}", "Check": { "TTL": "1h" } }""");
        await datacenter.PutAsync($"agent/check/pass/service:{name}");
        await datacenter.GetAsync($"agent/service/{name}");
        await datacenter.PutAsync($"agent/service/deregister/{name}");
    }

    private async Task KeyAsync(string name)
    {
        JsonNode? session = await datacenter.PutAsync("session/create", """{ "Node": "server", "NodeChecks": [], "TTL": "1m" }""");
        await datacenter.PutAsync($"kv/{name}?acquire={session!["ID"]}");
        await datacenter.PutAsync($"session/destroy/{session["ID"]}");
        await datacenter.DeleteAsync($"kv/{name}");
    }

    private async Task TokenAsync(string name, bool getsLeaf)
    {
        JsonNode? token = await datacenter.PutAsync("acl/token", $$"""{ "ServiceIdentities": [{ "ServiceName": "{{name}}" }] }""");
        await datacenter.GetAsync(getsLeaf ? $"agent/connect/ca/leaf/{name}" : "agent/services", (string)token!["SecretID"]!);
        await datacenter.DeleteAsync($"acl/token/{token["AccessorID"]}");
    }

    private async Task QueryAsync(string name)
    {
        JsonNode? query = await datacenter.PostAsync("query", $$"""{ "Name": "{{name}}", "Service": { "Service": "{{name}}" } }""");
        await datacenter.GetAsync($"query/{name}/execute?cached");
        await datacenter.DeleteAsync($"query/{query!["ID"]}");
    }
}
