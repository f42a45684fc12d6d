using K8sConsul.Agent.Tests.Support;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Authorization;

/// <summary>A server that has not applied the deletion of the initial management token, among whole agents.</summary>
[Collection(nameof(IdleClock))]
public sealed class MissedDeletionTests(IdleClock clock)
{
    private const string Initial = "5f1c0e52-7d0b-4b57-9a43-0c1de2a7b001";
    private const string Successor = "5f1c0e52-7d0b-4b57-9a43-0c1de2a7b002";
    private const string Acl = $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Initial}}" } }""";
    private const string LocalRead = "/v1/kv/k?stale&raw";

    [Fact]
    public async Task A_server_that_is_added_later_refuses_the_token_too()
    {
        await using var servers = new ServerAgents(clock);
        ServerAgent leader = await servers.FormAsync(1, Acl);
        leader.Token = Initial;
        string successor = $$"""{"SecretID": "{{Successor}}", "Policies": [{"Name": "global-management"}]}""";
        Assert.Equal(200, (await leader.CallAsync("PUT", "/v1/acl/token", successor)).Status);
        leader.Token = Successor;
        string accessor = leader.Server.Store.Current.AclTokenBySecret(Initial)!.AccessorId;
        Assert.Equal(200, (await leader.CallAsync("DELETE", "/v1/acl/token/" + accessor)).Status);
        Assert.Equal(200, (await leader.CallAsync("PUT", "/v1/kv/k", "v")).Status);

        // It gets the creation and the deletion together, so none of its states has the token.
        await using var added = new ServerAgent(clock, "added", "read_replica = true", Acl) { Token = Initial };
        await added.StartAsync([leader.GossipPort]);
        await clock.UntilAsync(() => added.Server.Store.Current.KvGet("k").Entry is not null, "the new server has caught up");

        await clock.UntilAsync("it refuses the deleted token", async () => (await added.CallAsync("GET", LocalRead)).Status == 403);
        added.Token = Successor;
        Assert.Equal((200, "v"), await added.CallAsync("GET", LocalRead));
    }
}
