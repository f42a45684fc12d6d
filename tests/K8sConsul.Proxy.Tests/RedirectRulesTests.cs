using System.Net.Sockets;
using K8sConsul.Proxy.Redirection;

namespace K8sConsul.Proxy.Tests;

public sealed class RedirectRulesTests
{
    private static readonly RedirectRules Rules = new("5995", 20000, 15001) { ExcludedOutboundCidrs = ["10.0.0.1", "fd00::/8"] };

    [Theory]
    [InlineData(AddressFamily.InterNetwork, "-d 10.0.0.1/32 -j RETURN", "fd00")]
    [InlineData(AddressFamily.InterNetworkV6, "-d fd00::/8 -j RETURN", "10.0")]
    public void Each_family_gets_its_own_blocks_and_each_jump_once(AddressFamily family, string own, string other)
    {
        string first = Rules.Render(family, "");

        Assert.Contains(own, first);
        Assert.DoesNotContain(other, first);
        Assert.Contains("-A PREROUTING", first);
        Assert.DoesNotContain("-A PREROUTING", Rules.Render(family, first));
    }

    [Theory]
    [InlineData("80 -j ACCEPT")]
    [InlineData("80\n-F")]
    [InlineData("-1")]
    [InlineData("")]
    public void No_value_reaches_the_rules_unparsed(string value) => Assert.All(
        [
            Rules with { ProxyUid = value },
            Rules with { ExcludedUids = [value] },
            Rules with { ExcludedInboundPorts = [value] },
            Rules with { ExcludedOutboundPorts = [value] },
            Rules with { ExcludedOutboundCidrs = [value] },
        ],
        rules => Assert.Throws<FormatException>(() => rules.Render(AddressFamily.InterNetwork, "")));
}
