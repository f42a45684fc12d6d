using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using K8sConsul.Extensions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace K8sConsul.Clients.Tests;

/// <summary>Applications without a TCP listener, against an agent that records their requests.</summary>
public sealed class RegistrationTests : IAsyncLifetime
{
    private readonly WebApplication _agent = TestApplication.Builder().Build();
    private readonly WebApplicationBuilder _builder = TestApplication.Builder();
    private readonly ConcurrentQueue<string> _requests = new();
    private readonly ConcurrentQueue<string> _paths = new();
    private int _status = 200;

    public async ValueTask InitializeAsync()
    {
        _agent.MapPut("/{**path}", async (HttpRequest request) =>
        {
            using var body = new StreamReader(request.Body);
            request.HttpContext.Response.StatusCode = _status;
            _paths.Enqueue(request.Path.ToString());
            _requests.Enqueue(await body.ReadToEndAsync());
        });
        await _agent.StartAsync();
        _builder.Services.Configure<ConsulOptions>(options => options.Address = _agent.Urls.Single());
    }

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Fact]
    public async Task An_application_in_a_test_server_runs_without_registering()
    {
        _builder.Services.AddSingleton<IServer, ServerWithoutListener>().AddConsulRegistration("api");
        await using WebApplication application = _builder.Build();
        await application.StartAsync();
        await application.StopAsync();
        Assert.Empty(_requests);
    }

    [Fact]
    public async Task An_application_on_a_Unix_socket_registers_the_configured_port()
    {
        _builder.WebHost.UseUrls("http://unix:" + Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()));
        _builder.Services.AddConsulRegistration("api", options =>
        {
            options.Port = 81;
            options.ShutdownDelay = TimeSpan.Zero;
        });
        await using WebApplication application = _builder.Build();
        await application.StartAsync();
        await Eventually.TrueAsync(() => !_requests.IsEmpty, "the application registers");
        await application.StopAsync();

        JsonNode registration = JsonNode.Parse(_requests.First())!;
        Assert.Equal((81, "http"), ((int)registration["Port"]!, (string?)registration["Meta"]!["scheme"]));
    }

    [Theory]
    [InlineData(200, true)]
    [InlineData(403, false)]
    [InlineData(500, true)]
    public async Task An_application_deregisters_unless_its_registration_was_refused(int status, bool deregisters)
    {
        _status = status;
        _builder.Services.AddConsulRegistration("api", options => options.ShutdownDelay = TimeSpan.Zero);
        await using WebApplication application = _builder.Build();
        await application.StartAsync();
        await Eventually.TrueAsync(() => !_requests.IsEmpty, "the application registers");
        await application.StopAsync();

        Assert.Equal(deregisters, _paths.Any(static path => path.Contains("/deregister/", StringComparison.Ordinal)));
    }

    private sealed class ServerWithoutListener : IServer
    {
        public IFeatureCollection Features { get; } = new FeatureCollection();

        public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken)
            where TContext : notnull => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose()
        {
        }
    }
}
