using System.Text.Json.Nodes;
using K8sConsul.Extensions;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace K8sConsul.Clients.Tests;

/// <summary>A real agent for one test. It has a data directory, unless the test wipes it.</summary>
public abstract class AgentScenario : IAsyncLifetime
{
    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-clients-").FullName;

    protected AgentScenario(params string[] arguments) =>
        Agent = new AgentProcess("node", _directory, ["-server", "-bootstrap", .. arguments]);

    protected AgentProcess Agent { get; }

    protected string AgentAddress => $"127.0.0.1:{Agent.HttpPort}";

    protected virtual string Program => AgentProcess.Program;

    public async ValueTask InitializeAsync()
    {
        Agent.Executable = Program;
        await StartAgentAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await Agent.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected async Task StartAgentAsync()
    {
        await Agent.StartWithLeaderAsync();
        await UntilAsync("the node is in the catalog", async () => (await Agent.Http.GetStringAsync("/v1/catalog/nodes")).Contains("node"));
    }

    /// <summary>The agent comes back without its data, and with lower indexes.</summary>
    protected async Task ReplaceAgentAsync()
    {
        await Agent.KillAsync();
        Directory.Delete(Agent.DataDirectory, recursive: true);
        await StartAgentAsync();
    }

    protected WebApplicationBuilder NewBuilder()
    {
        WebApplicationBuilder builder = TestApplication.Builder();
        builder.Services.Configure<ConsulOptions>(options => options.Address = AgentAddress);
        return builder;
    }

    /// <param name="path">Below <c>/v1/</c>.</param>
    protected async Task<JsonNode> PutAsync(string path, object body)
    {
        using HttpResponseMessage response = await Agent.Http.PutAsJsonAsync("/v1/" + path, body);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    protected Task UntilAsync(string what, Func<Task<bool>> condition) => Eventually.TrueAsync(what, condition, () => Agent.Log);
}
