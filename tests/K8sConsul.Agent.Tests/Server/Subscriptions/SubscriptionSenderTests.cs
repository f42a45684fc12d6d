using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Server.Tests.Support;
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
        _hub = new SubscriptionHub(store, Topics.All, authorizers, () => new ReadFreshness(KnownLeader: true, _age), _time)
        {
            // There is room for one large response.
            Memory = new MemoryBudget(new FakeHeap(4 * 1024 * 1024), _time).Subscriptions,
        };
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

    [Fact]
    public async Task A_stalled_stream_makes_the_responses_of_others_small_and_delays_none()
    {
        using var frozen = new CancellationTokenSource();
        var entry = new Entry { Value = ByteString.CopyFrom(new byte[SubscriptionLimits.ResponseBytes]) };
        var large = new SubscribeResponse { Updates = { new Update { Entries = { entry } } } };
        var revocation = new SubscribeResponse { Closed = { 1 } };
        await using var stalled = new SubscriptionSender(_hub, new StalledStream(), appliedIndex: 0, _time, frozen.Token);
        await using var healthy = new SubscriptionSender(_hub, _stream, appliedIndex: 0, _time, CancellationToken.None);

        Task stalling = stalled.SendAsync(() => [large]);
        await healthy.SendAsync(() => [large, revocation]).InTimeAsync();
        Assert.Equal([large, revocation], _stream.Sent);
        Assert.False(_hub.Memory.HasRoomForLargeResponses);

        await frozen.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => stalling.InTimeAsync());
        Assert.Equal(0, _hub.Memory.UsedBytes);
    }

    /// <summary>It has room for heartbeats only.</summary>
    private sealed class StalledStream : IAsyncStreamWriter<SubscribeResponse>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(SubscribeResponse message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(SubscribeResponse message, CancellationToken cancellationToken) =>
            message.Updates.Count == 0 ? Task.CompletedTask : new TaskCompletionSource().Task.WaitAsync(cancellationToken);
    }

    private sealed class RecordingStream : IAsyncStreamWriter<SubscribeResponse>
    {
        public List<SubscribeResponse> Sent { get; } = [];

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(SubscribeResponse message, CancellationToken cancellationToken) => WriteAsync(message);

        public Task WriteAsync(SubscribeResponse message)
        {
            Sent.Add(message);
            return Task.CompletedTask;
        }
    }
}
