namespace K8sConsul.EndToEnd.Tests.Operations;

public sealed class RejoinTests
{
    /// <summary>The second server joins nobody, and gossip has never known its address, so only <c>retry_join</c> leads to it.</summary>
    [Fact]
    [CiTier]
    public async Task A_client_that_has_lost_its_servers_joins_again_and_retry_max_does_not_end_it()
    {
        await using Cluster cluster = await Cluster.StartAsync(servers: 1, clients: 0);
        AgentProcess first = cluster.Servers[0];
        string directory = Path.GetDirectoryName(first.DataDirectory)!;
        var second = new AgentProcess("second", directory, "-server", "-bootstrap");
        var client = new AgentProcess(
            "client", directory, "-retry-join=" + first.LanAddress, "-retry-join=" + second.LanAddress, "-retry-max=1");
        cluster.Servers.Add(second);
        cluster.Clients.Add(client);
        await client.StartWithLeaderAsync();

        await first.KillAsync();
        await Eventually.TrueAsync(
            "the client has failed to join more often than retry_max allows",
            () => Task.FromResult(client.Log.Split("couldn't join").Length > 3),
            () => client.Log);
        await second.StartWithLeaderAsync();

        await Eventually.TrueAsync(
            "the client has joined the second server",
            async () => (await Cluster.MembersAsync(second)).Exists(member => member.Name == client.Name),
            () => client.Log);
        Assert.True(client.IsRunning);
    }
}
