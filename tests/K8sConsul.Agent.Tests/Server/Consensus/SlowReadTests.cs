using K8sConsul.Clustering.Serving;
using K8sConsul.Outcomes;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Consensus;

public sealed class SlowReadTests
{
    /// <summary>The job's clock advances whenever it is read, so each wait that is timed takes that long.</summary>
    [Theory]
    [InlineData(Need.ConsistentRead, 1, 1, 0)]
    [InlineData(Need.ConsistentRead, 3, 0, 1)]
    [InlineData(Need.StaleRead, 3, 0, 0)]
    public async Task A_read_fails_its_job_if_the_leader_confirms_it_late(Need need, int seconds, int succeeded, int failed)
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");
        Assert.True(await server.Gate.TryBecomeFreshAsync(CancellationToken.None));
        var board = new JobBoard(new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromSeconds(seconds) });
        var authorizers = new TokenAuthorizers(new AclOptions(), server.Store, "dc1", server.Time);
        var options = new ServerApiOptions("dc1", Eventually.Timeout, static (_, _) => null) { Time = server.Time };
        var gate = new ConsistencyGate(server.Raft, authorizers, options, server.Time, static () => 0.5, TestMetrics.New().Rpc)
        {
            Reads = board.Job(JobKinds.Read),
        };

        Assert.Equal(Verdict.Serve, await gate.TryEnterAsync(new Demand(need), CancellationToken.None));

        Assert.Equal(new JobTotals(JobKinds.Read, succeeded, failed), board.Totals().Single(totals => totals.Kind == JobKinds.Read));
    }
}
