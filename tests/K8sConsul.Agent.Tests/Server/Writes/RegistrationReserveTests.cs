using K8sConsul.Raft;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Writes;

namespace K8sConsul.Server.Tests.Writes;

public sealed class RegistrationReserveTests
{
    [Theory]
    [InlineData(0, 0, 0, 0)]
    [InlineData(0, 3, 2, 3)]
    [InlineData(1, 2, 3, 2)]
    [InlineData(4, 3, 2, 0)]
    public void It_is_what_the_server_with_the_most_registrations_holds_beyond_this_one(int own, int alive, int down, int expected)
    {
        ServerInfo[] servers = [Server("own", own), Server("alive", alive), Server("down", down) with { IsAlive = false }];
        var configuration = new RaftConfiguration([.. servers.Select(info => new RaftServer(new ServerId(info.Id), info.RpcAddress))]);

        Assert.Equal(expected, RegistrationReserve.BytesOf([.. servers, Server("removed", 10)], configuration, new ServerId("own")));
    }

    private static ServerInfo Server(string name, int bytes) => new(name, name, $"{name}:8300", IsAlive: true) { RegisteredBytes = bytes };
}
