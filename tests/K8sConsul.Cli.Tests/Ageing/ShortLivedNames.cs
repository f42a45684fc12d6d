using System.Text.Json.Nodes;

namespace K8sConsul.Cli.Tests.Ageing;

/// <summary>Creates things under new names at a client agent, uses them in ways that leave traces, and removes them.</summary>
internal sealed class ShortLivedNames(AgeingDatacenter datacenter)
{
    public const int PerRound = 5;

    private int _round;

    public Task RunRoundAsync()
    {
        _round++;
        return Task.WhenAll(
            NodeAsync($"node-{_round}"),
            LocalServiceAsync($"local-{_round}"),
            KeyAsync($"key-{_round}"),
            TokenAsync($"pod-{_round}"),
            QueryAsync($"query-{_round}"));
    }

    private async Task NodeAsync(string name)
    {
        await datacenter.PutAsync("catalog/register", $$"""
            {
              "Node": "{{name}}", "Address": "127.1.{{_round / 250 % 250}}.{{_round % 250}}",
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
        JsonNode? session = await datacenter.PutAsync("session/create", """{ "Node": "server", "NodeChecks": [], "TTL": "10s" }""");
        await datacenter.PutAsync($"kv/{name}?acquire={session!["ID"]}");
        await datacenter.PutAsync($"session/destroy/{session["ID"]}");
        await datacenter.DeleteAsync($"kv/{name}");
    }

    private async Task TokenAsync(string name)
    {
        JsonNode? token = await datacenter.PutAsync("acl/token", $$"""{ "ServiceIdentities": [{ "ServiceName": "{{name}}" }] }""");
        await datacenter.GetAsync($"agent/connect/ca/leaf/{name}", (string)token!["SecretID"]!);
        await datacenter.DeleteAsync($"acl/token/{token["AccessorID"]}");
    }

    private async Task QueryAsync(string name)
    {
        JsonNode? query = await datacenter.PostAsync("query", $$"""{ "Name": "{{name}}", "Service": { "Service": "{{name}}" } }""");
        await datacenter.GetAsync($"query/{name}/execute?cached");
        await datacenter.DeleteAsync($"query/{query!["ID"]}");
    }
}
