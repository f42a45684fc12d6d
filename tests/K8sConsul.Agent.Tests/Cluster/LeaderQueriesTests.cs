using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Tests.Caching;
using K8sConsul.Api;

namespace K8sConsul.Agent.Tests.Cluster;

public sealed class LeaderQueriesTests
{
    private const string Leader = "\"10.0.0.1:8300\"";

    private readonly ManualTime _time = new();
    private readonly ScriptedCluster _cluster = new();

    [Theory]
    [InlineData(200, "\"\"")]
    [InlineData(500, "No known Consul servers")]
    [InlineData(500, "rpc error making call: dial tcp 10.0.0.1:8300: connection refused")]
    public async Task A_delay_does_not_count_the_time_without_a_leader(int status, string body)
    {
        Task delay = _cluster.DelayWithLeaderAsync(
            new ApiSource("n", "dc1", "127.0.0.1"), TimeSpan.FromSeconds(2), _time, TestContext.Current.CancellationToken);
        await PassSecondAsync(200, Leader);
        for (int second = 0; second < 5; second++)
        {
            await PassSecondAsync(status, body);
        }

        Assert.False(delay.IsCompleted);
        await PassSecondAsync(200, Leader);
        await delay.InTimeAsync();
        Assert.Equal(7, _cluster.Asked);
    }

    private async Task PassSecondAsync(int status, string body)
    {
        ScriptedCluster.Call call = await _cluster.NextAsync();
        call.Answer.SetResult(ApiResponse.Text(status, body));
        await Eventually.TrueAsync(() => _time.Armed == 1, "the delay waits for the next second");
        _time.Advance(TimeSpan.FromSeconds(1));
    }
}
