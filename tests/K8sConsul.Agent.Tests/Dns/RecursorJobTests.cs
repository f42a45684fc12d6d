using K8sConsul.Agent.Dns;
using K8sConsul.Dns;
using K8sConsul.Outcomes;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Dns;

public sealed class RecursorJobTests
{
    [Theory]
    [InlineData(RCode.ServerFailure, 1, 0)]
    [InlineData(RCode.ServerFailure, 10, 1)]
    [InlineData(RCode.Refused, 1, 1)]
    public async Task A_broken_domain_is_no_failure_of_a_recursor_that_has_just_resolved_another(RCode code, int seconds, int failures)
    {
        var time = new FakeTimeProvider();
        var board = new JobBoard(time);
        RCode next = RCode.NoError;
        await using var upstream = new FakeUpstream((_, query) => FakeUpstream.Reply(query, next));
        var recursor = new Recursor(time, NullLogger.Instance) { Job = board.Job(JobKinds.Recursor) };

        await AskAsync("working.test");
        time.Advance(TimeSpan.FromSeconds(seconds));
        next = code;
        await AskAsync("broken.test");

        Assert.Equal(failures, board.Read().Jobs.Count);

        async Task AskAsync(string name) => await recursor.ForwardAsync(
            OurDns.Configure(new DnsOptions { Recursors = [upstream.Address] }),
            DnsClient.Query(name, RRType.A),
            DnsTransport.Udp,
            new byte[DnsLimits.MessageLengthMax],
            TestContext.Current.CancellationToken);
    }
}
