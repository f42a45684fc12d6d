using K8sConsul.Agent.Events;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Tests.Membership;

/// <summary>One pool of a real Consul server, a real serf agent and us: whoever of the three says something is heard by the others.</summary>
[FullTier(Part.Integrations)]
public sealed class MixedPoolTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Events_queries_and_new_keys_work_in_every_direction()
    {
        string[] keys = [.. Enumerable.Range(1, 4).Select(static fill => Convert.ToBase64String([.. Enumerable.Repeat((byte)fill, 32)]))];
        string ring = Path.GetTempFileName();
        await File.WriteAllTextAsync(ring, $"[\"{keys[0]}\"]", Cancellation);
        string id = Guid.NewGuid().ToString();
        await using RealConsul consul = await RealConsul.StartAsync($"-encrypt={keys[0]}");
        await using RealSerf serf = await RealSerf.StartAsync("real", $"-keyring-file={ring}");
        await using TestPool ours = await TestPool.StartAsync("ours", options => options with
        {
            Gossip = GossipOptions.Lan,
            Tags = new ConsulTags { Datacenter = "dc1", NodeId = id, Build = "1.8.7:" }.ForClient(),
            EncryptKey = Convert.FromBase64String(keys[0]),
        });
        Assert.Empty((await ours.JoinAsync(consul.Address, serf.Address)).Errors);
        await serf.UntilStatusAsync("srv1", "alive");
        await ours.WaitForStatusAsync("real", MemberStatus.Alive);
        await consul.UntilMemberStatusAsync("real", 1);

        await SendEventsAsync(consul, serf, ours);
        await AskAsync(serf);
        await RotateKeysAsync(consul, serf, ours, keys);
        File.Delete(ring);
    }

    private static async Task SendEventsAsync(RealConsul consul, RealSerf serf, TestPool ours)
    {
        await SucceedsAsync(consul.CommandAsync("event", "-name=of-consul", "v1"));
        await ours.WaitForAsync(() => ours.Events.OfType<UserEventReceived>().Any(static e => e.Name == "consul:event:of-consul"), "Consul's event");
        await serf.UntilAsync(() => Task.FromResult(serf.HasLogged("consul:event:of-consul")), "serf to hear Consul's event");

        await SucceedsAsync(serf.CommandAsync("event", "-coalesce=false", "of-serf", "v1"));
        await ours.WaitForAsync(() => ours.Events.OfType<UserEventReceived>().Any(static e => e.Name == "of-serf"), "serf's event");

        var own = new UserEvent { Id = Guid.NewGuid().ToString(), Name = "of-ours", Payload = [] };
        await ours.Pool.SendUserEventAsync(UserEvent.GossipPrefix + own.Name, own.Encode(), coalesce: false, Cancellation);
        await serf.UntilAsync(() => Task.FromResult(serf.HasLogged("consul:event:of-ours")), "serf to hear our event");
        await consul.UntilAsync(async () => (await consul.TryGetAsync("/v1/event/list?name=of-ours"))?.AsArray().Count == 1, "Consul to list our event");
    }

    private static async Task AskAsync(RealSerf serf)
    {
        string answers = await SucceedsAsync(serf.CommandAsync("query", "-relay-factor=1", "load"));
        Assert.Contains("Ack from 'ours'", answers, StringComparison.Ordinal);
        Assert.Contains("Ack from 'srv1'", answers, StringComparison.Ordinal);
    }

    /// <summary>Each side leads the pool from one key to the next.</summary>
    private static async Task RotateKeysAsync(RealConsul consul, RealSerf serf, TestPool ours, string[] keys)
    {
        foreach (string step in new[] { $"-install={keys[1]}", $"-use={keys[1]}", $"-remove={keys[0]}" })
        {
            await SucceedsAsync(consul.CommandAsync("keyring", step));
        }

        foreach ((string step, string key) in new[] { ("-install", keys[2]), ("-use", keys[2]), ("-remove", keys[1]) })
        {
            await SucceedsAsync(serf.CommandAsync("keys", step, key));
        }

        Assert.Null((await ours.Pool.InstallKeyAsync(keys[3], relayFactor: 0, Cancellation)).Error);
        Assert.Null((await ours.Pool.UseKeyAsync(keys[3], relayFactor: 0, Cancellation)).Error);
        Assert.Null((await ours.Pool.RemoveKeyAsync(keys[2], relayFactor: 0, Cancellation)).Error);
        KeyringAnswer left = await ours.Pool.ListKeysAsync(relayFactor: 0, Cancellation);
        Assert.Equal([new(keys[3], 3)], left.Keys);
    }

    private static async Task<string> SucceedsAsync(Task<(int ExitCode, string Output)> command)
    {
        (int exitCode, string output) = await command;
        Assert.True(exitCode == 0, output);
        return output;
    }
}
