using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Agent.Dns;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Agent.Tests.Cluster;

public sealed class RpcClusterApiTests
{
    [Theory]
    [InlineData("", 10, false)]
    [InlineData("", 11, true)]
    [InlineData("dc=dc1", 11, true)]
    [InlineData("dc=dc2", 11, false)]
    [InlineData("peer=other", 11, false)]
    public void An_agent_leaves_a_server_whose_own_data_is_old(string query, int ageSeconds, bool leaves)
    {
        using ApiResponse response = ResponseOfAge(TimeSpan.FromSeconds(ageSeconds));

        Assert.Equal(leaves, RpcClusterApi.ShowsOutdatedServer(Request(query), response, "dc1"));
    }

    [Theory]
    [InlineData("", RefusalCode.NoLeader, true)]
    [InlineData("dc=dc2", RefusalCode.NoLeader, false)]
    [InlineData("", RefusalCode.None, false)]
    public void An_agent_leaves_a_server_that_has_no_leader(string query, RefusalCode code, bool leaves)
    {
        using ApiResponse response = ApiResponse.Refusal(500, "refused", code);

        Assert.Equal(leaves, RpcClusterApi.ShowsOutdatedServer(Request(query), response, "dc1"));
    }

    [Theory]
    [InlineData("probe", false, true)]
    [InlineData("probe", true, false)]
    [InlineData("probe&dc=dc2", false, false)]
    [InlineData("", false, false)]
    public void Only_a_probe_whose_error_names_a_cause_ends_before_the_status_does(string query, bool mayBeBusy, bool endsEarly)
    {
        TimeSpan hold = RpcClusterApi.HoldOf(Request(query, "/v1/status/leader"), TimeSpan.FromSeconds(7), mayBeBusy);

        Assert.Equal(endsEarly, hold < Observer.DefaultTimeout);
    }

    [Fact]
    public void DNS_accepts_the_stored_state_of_a_restarted_server_by_default()
    {
        using ApiResponse response = ResponseOfAge(ReadFreshness.StoredAge);

        Assert.InRange(ResponseAge.Of(response), ReadFreshness.StoredAge, new DnsOptions().MaxStale);
    }

    private static ApiResponse ResponseOfAge(TimeSpan age) =>
        ApiResponse.Empty().WithMeta(new ReadMeta(1, KnownLeader: false, age, "stale"));

    private static ApiRequest Request(string query, string path = "/v1/catalog/nodes") => new()
    {
        Method = "GET",
        Path = path,
        Query = ApiQuery.Parse(query)!,
        Source = new ApiSource("client", "dc1", "127.0.0.1"),
    };
}
