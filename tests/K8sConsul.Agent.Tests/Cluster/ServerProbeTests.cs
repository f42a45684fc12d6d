using Grpc.Core;
using K8sConsul.Agent.Cluster;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Agent.Tests.Cluster;

public sealed class ServerProbeTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, StatusCode.Unavailable)]
    public async Task A_server_must_catch_up_and_know_its_leader(bool knowsLeader, StatusCode? problem)
    {
        var server = new FakeServer(Task.FromResult(true)) { Current = new SubscribeResponse { KnownLeader = knowsLeader } };

        Assert.Equal(problem, await ProbeAsync(server));
        Assert.Equal(ulong.MaxValue, server.Received!.MinAppliedIndex);
    }

    [Theory]
    [InlineData(StatusCode.Unavailable)]
    [InlineData(StatusCode.Unimplemented)]
    public async Task A_refusal_keeps_its_status(StatusCode refusal) =>
        Assert.Equal(refusal, await ProbeAsync(new FakeServer(Task.FromException<bool>(new RpcException(new Status(refusal, "no"))))));

    [Fact]
    public async Task A_silent_server_is_not_fit()
    {
        Task<StatusCode?> probing = ProbeAsync(new FakeServer(new TaskCompletionSource<bool>().Task));
        _time.Advance(ServerProbe.Timeout);

        Assert.Equal(StatusCode.Unavailable, await probing.InTimeAsync());
    }

    private async Task<StatusCode?> ProbeAsync(FakeServer server) =>
        (await ServerProbe.FindProblemAsync(server, _time, TestContext.Current.CancellationToken))?.StatusCode;

    private sealed class FakeServer(Task<bool> response)
        : Subscriber.SubscriberClient, IClientStreamWriter<SubscribeRequest>, IAsyncStreamReader<SubscribeResponse>
    {
        public WriteOptions? WriteOptions { get; set; }

        public SubscribeResponse Current { get; init; } = new();

        public SubscribeRequest? Received { get; private set; }

        public override AsyncDuplexStreamingCall<SubscribeRequest, SubscribeResponse> Subscribe(CallOptions options) =>
            new(this, this, Task.FromResult(new Metadata()), static () => Status.DefaultSuccess, static () => [], static () => { });

        public Task<bool> MoveNext(CancellationToken cancellationToken) => response.WaitAsync(cancellationToken);

        public Task WriteAsync(SubscribeRequest message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(SubscribeRequest message, CancellationToken cancellationToken)
        {
            Received = message;
            return Task.CompletedTask;
        }

        public Task CompleteAsync() => Task.CompletedTask;
    }
}
