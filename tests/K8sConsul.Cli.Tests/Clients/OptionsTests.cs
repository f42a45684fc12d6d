using K8sConsul.AspNetCore;
using K8sConsul.Extensions.Leadership;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace K8sConsul.Clients.Tests;

/// <summary>The hosted services are created, as the host does at its start, but they do not run.</summary>
public sealed class OptionsTests
{
    private readonly WebApplicationBuilder _builder = TestApplication.Builder();

    [Fact]
    public async Task Each_registration_starts_from_its_own_copy_of_the_configured_options()
    {
        List<ConsulRegistrationOptions> used = [];
        _builder.Services.AddConsulRegistration("one", options =>
        {
            options.Tags.Add("own");
            used.Add(options);
        });
        _builder.Services.AddConsulRegistration("two", used.Add);
        _builder.Services.Configure<ConsulRegistrationOptions>(options => options.Tags.Add("shared"));

        await CreateHostedServicesAsync();

        Assert.Equal(["shared own", "shared"], used.Select(options => string.Join(' ', options.Tags)));
    }

    [Fact]
    public async Task A_configured_port_is_checked()
    {
        _builder.Services.AddConsulRegistration("one").Configure<ConsulRegistrationOptions>(options => options.Port = 0);
        Assert.Equal("Port", (await Assert.ThrowsAsync<ArgumentOutOfRangeException>(CreateHostedServicesAsync)).ParamName);
    }

    [Fact]
    public async Task A_configured_scheme_is_checked()
    {
        _builder.Services.AddConsulRegistration("one").Configure<ConsulRegistrationOptions>(options => options.Scheme = "ftp");
        Assert.Equal("Scheme", (await Assert.ThrowsAsync<ArgumentOutOfRangeException>(CreateHostedServicesAsync)).ParamName);
    }

    [Fact]
    public async Task A_configured_lock_delay_is_checked()
    {
        _builder.Services.AddConsulLeaderElection<EmptyTask>("leader");
        _builder.Services.Configure<LeaderElectionOptions>(options => options.LockDelay = TimeSpan.Zero);
        Assert.Equal("LockDelay", (await Assert.ThrowsAsync<ArgumentOutOfRangeException>(CreateHostedServicesAsync)).ParamName);
    }

    private async Task CreateHostedServicesAsync()
    {
        await using WebApplication application = _builder.Build();
        Assert.NotEmpty(application.Services.GetServices<IHostedService>());
    }

    private sealed class EmptyTask : ILeaderTask
    {
        public Task RunAsync(LeaderTerm term, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
