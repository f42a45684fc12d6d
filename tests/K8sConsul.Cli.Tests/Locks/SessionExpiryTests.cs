using K8sConsul.Cli.Commands.Locks;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Tests.Locks;

public sealed class SessionExpiryTests
{
    [Fact]
    public async Task A_lock_counts_as_lost_when_its_session_was_not_renewed_for_a_TTL()
    {
        await using var agent = new HttpPeer(request => Task.FromResult(request switch
        {
            { Target: "/v1/session/create" } => new PeerAnswer(200, [], """{"ID":"s"}"""u8.ToArray()),
            _ when request.Target.Contains("acquire", StringComparison.Ordinal) => new PeerAnswer(200, [], "true"u8.ToArray()),
            { Method: "GET" } when !request.Target.Contains("consistent", StringComparison.Ordinal) => new PeerAnswer(404, [], []),
            _ => new PeerAnswer(500, [], "No cluster leader"u8.ToArray()),
        }));
        var time = new ManualTime();
        using ConsulClient client = ConsulClient.TryCreate(new ConsulClientOptions { Address = agent.Address }, out _)!;
        var held = new MutexLock("job", new PatientClient(client, time), new LockSettings("job", null, MonitorRetries: 1000), time);
        Assert.True(await held.AcquireAsync(CancellationToken.None));

        Task<string> loss = held.AwaitLossAsync(CancellationToken.None);
        Assert.False(loss.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(15));

        Assert.Equal("the session could not be renewed within its TTL", await loss.InTimeAsync());
    }
}
