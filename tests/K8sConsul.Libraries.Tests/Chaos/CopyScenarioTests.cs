using K8sConsul.Chaos.Load;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Chaos.Tests;

/// <summary>The scenario that ends each chaos run, on one real server. It must find each planted bug, and nothing else.</summary>
[CiTier]
public sealed class CopyScenarioTests
{
    [Fact]
    public async Task A_copy_equals_recurse_unless_a_bug_is_planted()
    {
        if (!File.Exists(AgentProcess.Program))
        {
            Testbed.Absent("the program consul is not published");
        }

        await using Testing.Cluster cluster = await Testing.Cluster.StartAsync(servers: 1, clients: 0);
        string address = $"127.0.0.1:{cluster.Servers[0].HttpPort}";
        using ConsulClient manager = CopyWatcher.Connect(address, string.Empty);
        CopyWatcher[] watchers = [.. Enum.GetValues<CopyBug>().Select(bug => new CopyWatcher("app/", [address], [""], 1) { Bug = bug })];
        try
        {
            await new CopyScenario(manager, watchers, (what, condition) => Eventually.TrueAsync(what, condition)).RunAsync();
        }
        finally
        {
            Array.ForEach(watchers, watcher => watcher.Dispose());
        }

        Assert.Null(watchers[0].Violation);
        Assert.True(watchers[0].ChangeResponses > 0);
        Assert.All(watchers[1..], watcher => Assert.True(watcher.Violation is not null, $"{watcher.Bug} was not found"));
    }
}
