using System.Threading.Channels;
using K8sConsul.Extensions;
using K8sConsul.Extensions.Agent;
using K8sConsul.Extensions.Leadership;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Clients.Tests;

/// <summary>A session against an agent whose renewals the test answers, on a clock that the test moves.</summary>
public sealed class SessionTests
{
    private readonly ManualTime _time = new();
    private readonly Channel<TaskCompletionSource<IResult>> _renewals = Channel.CreateUnbounded<TaskCompletionSource<IResult>>();

    [Fact]
    public Task A_renewal_that_hangs_puts_the_session_in_doubt_before_its_TTL_ends() => WithSessionAsync(async session =>
    {
        await NextRenewalAsync();
        _time.Advance(TimeSpan.FromSeconds(8));
        Assert.False(session.InDoubt.IsCancellationRequested);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("the session was not renewed in time", session.Reason);
    });

    [Fact]
    public Task A_late_response_counts_from_when_its_request_was_sent() => WithSessionAsync(async session =>
    {
        TaskCompletionSource<IResult> renewal = await NextRenewalAsync();
        _time.Advance(TimeSpan.FromSeconds(8));
        renewal.SetResult(Results.Text("""[{"ID": "s"}]"""));
        await NextRenewalAsync();
        Assert.False(session.InDoubt.IsCancellationRequested);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(session.InDoubt.IsCancellationRequested);
    });

    [Theory]
    [InlineData(404)]
    [InlineData(500)]
    public Task A_refused_renewal_puts_the_session_in_doubt_at_once(int status) => WithSessionAsync(async session =>
    {
        (await NextRenewalAsync()).SetResult(Results.StatusCode(status));
        await Eventually.TrueAsync(() => session.InDoubt.IsCancellationRequested, "the session is in doubt");
    });

    private async Task<TaskCompletionSource<IResult>> NextRenewalAsync()
    {
        TimeSpan interval = TimeSpan.FromSeconds(5);
        await Eventually.TrueAsync(() => _time.NextDue == interval, "the next renewal is scheduled");
        _time.Advance(interval);
        return await _renewals.Reader.ReadAsync().InTimeAsync();
    }

    private async Task WithSessionAsync(Func<Session, Task> test)
    {
        await using WebApplication agent = TestApplication.Builder().Build();
        agent.MapPut("/v1/session/create", () => """{"ID": "s"}""");
        agent.MapPut("/v1/session/renew/s", (CancellationToken aborted) =>
        {
            var renewal = new TaskCompletionSource<IResult>();
            _renewals.Writer.TryWrite(renewal);
            return renewal.Task.WaitAsync(aborted);
        });
        await agent.StartAsync();
        using var connection = new AgentConnection(new ConsulOptions { Address = agent.Urls.Single() }, _time);
        Session session = await Session.CreateAsync("test", new LeaderElectionOptions(), connection, CancellationToken.None);
        await test(session);
        await session.StopRenewingAsync().InTimeAsync();
    }
}
