using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class CommitWorkTests
{
    [Theory]
    [InlineData(false, false, 1)]
    [InlineData(false, true, 1)]
    [InlineData(true, false, 0)]
    [InlineData(true, true, 0)]
    public void A_slow_write_is_a_failed_commit_unless_it_has_waited_for_gossip(bool waitsForGossip, bool givesUp, int failures)
    {
        var time = new FakeTimeProvider();
        var board = new JobBoard(time);
        ApiRequest request = TestServer.Request("PUT", "/v1/catalog/register");
        using var response = ApiResponse.Text(200, "true");

        using (var commit = new CommitWork(board.Job(JobKinds.Commit).BeginRequest(isTimed: true, new CancellationToken(givesUp)), request))
        {
            request.WaitsForGossip = waitsForGossip;
            time.Advance(TimeSpan.FromSeconds(5));
            commit.Record(response);
        }

        Assert.Equal(failures, board.Read().Jobs.Sum(static job => job.Failed));
    }
}
