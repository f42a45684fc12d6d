using K8sConsul.Agent.Proxies;

namespace K8sConsul.Agent.Tests.Proxies;

public sealed class RecentDatacentersTests
{
    [Fact]
    public void A_datacenter_leaves_only_after_no_server_has_listed_it_for_a_while()
    {
        var time = new ManualTime();
        var recent = new RecentDatacenters(time);

        Assert.Equal(["dc2", "dc3"], recent.Merge(["dc3", "dc2"]));
        time.Advance(RecentDatacenters.Memory / 2);
        Assert.Equal(["dc2", "dc3"], recent.Merge([]));
        time.Advance(RecentDatacenters.Memory / 2);
        Assert.Equal(["dc3"], recent.Merge(["dc3"]));
    }
}
