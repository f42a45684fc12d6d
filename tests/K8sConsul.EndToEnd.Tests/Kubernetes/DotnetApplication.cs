using System.Globalization;
using K8sConsul.Extensions;
using K8sConsul.Extensions.Leadership;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>Two instances of an application that uses the .NET packages. They run in the test's process, which reaches the pods.</summary>
/// <param name="address">Of the cluster's Service.</param>
internal sealed class DotnetApplication(KubernetesCluster cluster, string address, string token) : IAsyncDisposable
{
    private const string LockKey = "locks/shop";

    private readonly List<WebApplication> _instances = [];
    private readonly CountedTask _task = new();

    public async Task StartAsync()
    {
        _instances.Add(Build(identity: "0"));
        _instances.Add(Build(identity: "1"));
        await Task.WhenAll(_instances.Select(static instance => instance.StartAsync()));
    }

    /// <summary>Both instances get a changed key and call the present pods of <c>web</c>, and one of them leads.</summary>
    /// <param name="greeting">Another one in each call.</param>
    public async Task AssertFollowsClusterAsync(string greeting)
    {
        await cluster.RunAsync($"kubectl exec consul-server-0 -- consul kv put shop/greeting {greeting}");
        string[] pods = (await cluster.RunAsync("kubectl get pods -l app=web -o jsonpath={.items[*].metadata.name}")).Split(' ');
        foreach (WebApplication instance in _instances)
        {
            await Eventually.TrueAsync(() => instance.Configuration["greeting"] == greeting, $"the setting is {greeting}");
            await Eventually.TrueAsync(
                $"calls reach {string.Join(" and ", pods)}", async () => (await CallAsync(instance)).SetEquals(pods));
        }

        await AssertOneLeadsAsync();
    }

    /// <summary>Stops the leader. Its task has ended when it has stopped, so the task that runs then is the other instance's.</summary>
    public async Task AssertOtherInstanceTakesOverAsync()
    {
        string leader = await cluster.RunAsync($"kubectl exec consul-server-0 -- consul kv get {LockKey}");
        await _instances[int.Parse(leader, CultureInfo.InvariantCulture)].StopAsync();
        await AssertOneLeadsAsync();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (WebApplication instance in _instances)
        {
            await instance.StopAsync();
            await instance.DisposeAsync();
        }
    }

    /// <returns>The pods that respond to four calls in a row.</returns>
    private static async Task<HashSet<string>> CallAsync(WebApplication instance)
    {
        using HttpClient http = instance.Services.GetRequiredService<IHttpClientFactory>().CreateClient();

        // The address of a deleted pod does not respond at all.
        http.Timeout = TimeSpan.FromSeconds(10);
        var pods = new HashSet<string>(StringComparer.Ordinal);
        for (int i = 0; i < 4; i++)
        {
            pods.Add((await http.GetStringAsync("http://web/")).Trim());
        }

        return pods;
    }

    /// <param name="identity">The instance's index, which is the value of the lock while it leads.</param>
    private WebApplication Build(string identity)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Configuration.AddConsul("shop/", source =>
        {
            Connect(source.Agent);
            source.Optional = true;
        });
        builder.Services.AddRoutingCore().Configure<ConsulOptions>(Connect);
        builder.Services.AddConsulServiceDiscovery().ConfigureHttpClientDefaults(static http => http.AddServiceDiscovery());
        builder.Services.AddSingleton(_task).AddConsulLeaderElection<CountedTask>(LockKey, options => options.Identity = identity);
        return builder.Build();
    }

    private void Connect(ConsulOptions options)
    {
        options.Address = address;
        options.Token = token;
    }

    private async Task AssertOneLeadsAsync()
    {
        await Eventually.TrueAsync(() => _task.Running > 0, "an instance leads");
        Assert.False(_task.HasOverlapped, "both instances have led at once");
    }

    /// <summary>The instances share one, so it sees the terms of both.</summary>
    private sealed class CountedTask : ILeaderTask
    {
        private int _running;
        private volatile bool _hasOverlapped;

        public int Running => Volatile.Read(ref _running);

        public bool HasOverlapped => _hasOverlapped;

        public async Task RunAsync(LeaderTerm term, CancellationToken cancellationToken)
        {
            if (Interlocked.Increment(ref _running) > 1)
            {
                _hasOverlapped = true;
            }

            try
            {
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }
            finally
            {
                Interlocked.Decrement(ref _running);
            }
        }
    }
}
