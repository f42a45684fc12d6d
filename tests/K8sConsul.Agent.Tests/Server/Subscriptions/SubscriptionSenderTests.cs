using Grpc.Core;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State;

namespace K8sConsul.Server.Tests.Subscriptions;

public sealed class SubscriptionSenderTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly RecordingStream _stream = new();
    private readonly SubscriptionHub _hub;
    private TimeSpan _age;

    public SubscriptionSenderTests()
    {
        var store = new StateStore();
        var authorizers = new TokenAuthorizers(new AclOptions { IsEnabled = true }, store, "dc1", _time);
        _hub = new SubscriptionHub(store, Topics.All, authorizers, () => new ReadFreshness(KnownLeader: true, _age), _time);
    }

    [Fact]
    public async Task Heartbeats_go_on_during_a_long_poll_and_claim_no_freshness()
    {
        await using var sender = new SubscriptionSender(_hub, _stream, appliedIndex: 7, _time, CancellationToken.None);

        await sender.SendAsync(() =>
        {
            for (int i = 0; i < 3; i++)
            {
                _time.Advance(TimeSpan.FromMilliseconds(500));
            }

            return [new SubscribeResponse { AppliedIndex = 9, AclsEnabled = true }];
        });
        _time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal([(7UL, 500L), (7, 1000), (7, 1500), (9, 1500)], _stream.Sent.Select(sent => (sent.AppliedIndex, sent.LastContactMs)));
        Assert.All(_stream.Sent, sent => Assert.True(sent.AclsEnabled));
    }

    [Fact]
    public async Task After_the_server_has_caught_up_only_the_last_response_of_a_poll_is_fresh()
    {
        _age = TimeSpan.FromSeconds(10);
        await using var sender = new SubscriptionSender(_hub, _stream, appliedIndex: 0, _time, CancellationToken.None);
        _age = TimeSpan.Zero;

        await sender.SendAsync(static () => [new SubscribeResponse(), new SubscribeResponse(), new SubscribeResponse()]);

        Assert.Equal([10_000, 10_000, 0], _stream.Sent.Select(sent => sent.LastContactMs));
    }

    private sealed class RecordingStream : IAsyncStreamWriter<SubscribeResponse>
    {
        public List<SubscribeResponse> Sent { get; } = [];

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(SubscribeResponse message)
        {
            Sent.Add(message);
            return Task.CompletedTask;
        }
    }
}
