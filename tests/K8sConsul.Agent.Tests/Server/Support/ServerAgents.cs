using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Server.Tests.Support;

/// <summary>A datacenter of <see cref="ServerAgent"/>s.</summary>
internal sealed class ServerAgents(IdleClock clock) : IAsyncDisposable
{
    private readonly List<ServerAgent> _all = [];

    public IReadOnlyList<ServerAgent> All => _all;

    /// <param name="settings">HCL for all servers.</param>
    /// <returns>The leader.</returns>
    public Task<ServerAgent> FormAsync(int servers, string settings = "")
    {
        // An election takes fewer steps of the clock than with the default.
        string common = $"bootstrap_expect = {servers}\nperformance {{ raft_multiplier = 2 }}";
        _all.AddRange(Enumerable.Range(1, servers).Select(number => new ServerAgent(clock, $"s{number}", common, settings)));
        return RestartAsync([.. _all]);
    }

    /// <summary>Stops those of the servers that run, and then starts all of them.</summary>
    /// <returns>The leader.</returns>
    public async Task<ServerAgent> RestartAsync(params ServerAgent[] servers)
    {
        await Task.WhenAll(servers.Select(static server => server.StopAsync()));
        foreach (ServerAgent server in servers)
        {
            await server.StartAsync(_all.Where(other => other != server).Select(static other => other.GossipPort));
        }

        return await LeaderAsync();
    }

    /// <summary>Waits until all running servers follow one leader.</summary>
    /// <param name="except">A server that does not count as that leader.</param>
    public async Task<ServerAgent> LeaderAsync(ServerAgent? except = null)
    {
        ServerAgent[] running = [.. _all.Where(static server => server.IsRunning)];
        ServerAgent? leader = null;
        await clock.UntilAsync(() => (leader = Array.Find(running, Leads)) is not null, "all servers follow one leader");
        return leader!;

        bool Leads(ServerAgent server) => server != except
            && server.Server.Raft.HoldsLease(out _)
            && Array.TrueForAll(running, other => other.Server.Raft.View.Leader == server.Server.Raft.History.Self);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_all.Select(static server => server.DisposeAsync().AsTask()));
}
