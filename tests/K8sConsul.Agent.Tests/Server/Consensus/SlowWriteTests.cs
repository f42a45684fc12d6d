using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Raft;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Dispatch;
using K8sConsul.Server.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Consensus;

public sealed class SlowWriteTests
{
    /// <summary>The job's clock advances whenever it is read, so each write that is timed takes too long.</summary>
    private readonly JobBoard _board = new(new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromSeconds(3) });

    private JobTotals Commits => _board.Totals().Single(static totals => totals.Kind == JobKinds.Commit);

    [Fact]
    public async Task A_write_that_a_leader_handles_late_fails_its_job()
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");

        await WriteAsync(server).InTimeAsync();

        Assert.Equal(new JobTotals(JobKinds.Commit, Succeeded: 0, Failed: 1), Commits);
    }

    [Fact]
    public async Task A_write_that_waits_for_the_first_election_is_no_slow_commit()
    {
        await using TestServer server = await TestServer.StartAsync("s1");
        Task writing = WriteAsync(server);
        Assert.False(writing.IsCompleted);

        Assert.True(await server.Raft.BootstrapAsync(new RaftConfiguration([new RaftServer(server.Id, server.Address)])));
        await writing.InTimeAsync();

        Assert.Equal(new JobTotals(JobKinds.Commit, Succeeded: 1, Failed: 0), Commits);
    }

    private async Task WriteAsync(TestServer server)
    {
        using var datacenters = new DatacenterCalls(
            static _ => null, tls: null, seed: 1, server.Memory, server.Time, TestMetrics.New().Rpc,
            NullLogger<DatacenterCalls>.Instance);
        var authorizers = new TokenAuthorizers(new AclOptions(), server.Store, "dc1", server.Time);
        var options = new ServerApiOptions("dc1", Eventually.Timeout, static (_, _) => null) { Time = server.Time };
        var dispatcher = new RouteDispatcher(server.Raft, server.Runner, datacenters, authorizers, options, TestMetrics.New().Rpc)
        {
            Commits = _board.Job(JobKinds.Commit),
        };
        var api = new ServerApi(dispatcher, server.Api.Router);

        using ApiResponse response = await api.InvokeAsync(TestServer.Request("PUT", "/v1/kv/a"), TestContext.Current.CancellationToken);

        Assert.Equal(200, response.Status);
    }
}
