using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Api;
using K8sConsul.Server.Peering;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Tests.Peering;

public sealed class PeerLinksTests
{
    [Fact]
    public async Task A_server_that_stayed_silent_until_the_caller_gave_up_is_asked_last()
    {
        using var first = new TcpListener(IPAddress.Loopback, 0);
        using var second = new TcpListener(IPAddress.Loopback, 0);
        first.Start();
        second.Start();
        var peer = new PeeringRecord { Name = "east", PeerAddresses = [$"http://{first.LocalEndpoint}", $"http://{second.LocalEndpoint}"] };
        var links = new PeerLinks(seed: 1, new FakeTimeProvider());
        List<Task<Socket>> unasked = [first.AcceptSocketAsync(), second.AcceptSocketAsync()];

        while (unasked.Count > 0)
        {
            using var caller = new CancellationTokenSource();
            Task call = links.AskAsync(peer, PeeringApi.Read("catalog/services", [], "secret"), TimeSpan.Zero, caller.Token).AsTask();
            Task<Socket> asked = await Task.WhenAny(unasked).WaitAsync(Eventually.Timeout);
            unasked.Remove(asked);
            using Socket silent = await asked;
            await caller.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        }
    }
}
