using K8sConsul.AspNetCore;
using K8sConsul.Extensions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Clients.Tests;

/// <summary>An application on the loopback address, against a mock of an agent.</summary>
public sealed class LoopbackWarningTests
{
    /// <param name="node">Null if the token may not read the agent.</param>
    [Theory]
    [InlineData("192.0.2.1", "", null, true)]
    [InlineData("2001:db8::1", "", null, true)]
    [InlineData("192.0.2.1", "", "127.0.0.1", false)]
    [InlineData("127.0.0.1", "", null, false)]
    [InlineData("::1", "", null, false)]
    [InlineData(null, "192.0.2.2:8300", null, true)]
    [InlineData(null, "127.0.0.1:8300", null, false)]
    [InlineData(null, "", null, false)]
    public async Task A_routable_node_causes_a_warning_before_the_registration(string? node, string leader, string? address, bool warns)
    {
        var log = new CollectingLogger<ServiceRegistrar>();
        var hadWarned = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using WebApplication agent = TestApplication.Builder().Build();
        agent.MapGet(
            "/v1/agent/self", () => node is null ? Results.StatusCode(403) : Results.Text($$"""{"Member": {"Addr": "{{node}}"} }"""));
        agent.MapGet("/v1/status/leader", () => $"\"{leader}\"");
        agent.MapPut("/v1/agent/{**path}", () => hadWarned.TrySetResult(log.Lines.Any(line => line.Contains("loopback address"))));
        await agent.StartAsync();

        WebApplicationBuilder builder = TestApplication.Builder();
        builder.Services.Configure<ConsulOptions>(options => options.Address = agent.Urls.Single());
        builder.Services.AddSingleton<ILogger<ServiceRegistrar>>(log).AddConsulRegistration("api", options =>
        {
            options.Address = address;
            options.ShutdownDelay = TimeSpan.Zero;
        });
        await using WebApplication application = builder.Build();
        await application.StartAsync();

        Assert.Equal(warns, await hadWarned.Task.InTimeAsync());
        await application.StopAsync();
    }
}
