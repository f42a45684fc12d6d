using System.Net.Sockets;
using K8sConsul.Cli.Commands.Nomad;

namespace K8sConsul.Cli.Tests.Nomad;

public sealed class NomadRulesTests
{
    private const string Start = """CONSUL_IPTABLES_CONFIG={"ProxyUserID":"101","ProxyInboundPort":25000""";

    [Theory]
    [InlineData(null)]
    [InlineData("IgnoreUnknown=1;K8S_POD_NAME=web")]
    [InlineData("NOMAD_JOB_ID=CONSUL_IPTABLES_CONFIG={}")]
    public void Other_callers_get_no_rules(string? arguments) => Assert.Null(NomadRules.In(arguments));

    [Theory]
    [InlineData(""","ProxyOutboundPort":0,"ExcludeUIDs":null,"Later":1""", "CONSUL_PROXY_REDIRECT -p tcp -j REDIRECT --to-ports 15001")]
    [InlineData(""","NetNS":"/a","ConsulDNSIP":"" """, "CONSUL_PROXY_IN_REDIRECT -p tcp -j REDIRECT --to-ports 25000")]
    [InlineData(""","ConsulDNSIP":"10.0.0.1","ConsulDNSPort":8600""", "-p udp -d 10.0.0.1 -j DNAT --to-destination 10.0.0.1:8600")]
    [InlineData(""","ExcludeInboundPorts":["-1","0","22"]""", "CONSUL_PROXY_INBOUND -p tcp --dport 22 -j RETURN")]
    [InlineData(""","ExcludeOutboundPorts":["443"]""", "CONSUL_PROXY_OUTPUT -p tcp --dport 443 -j RETURN")]
    [InlineData(""","ExcludeOutboundCIDRs":["10.0.0.0/8"]""", "CONSUL_PROXY_OUTPUT -d 10.0.0.0/8 -j RETURN")]
    [InlineData(""","ExcludeUIDs":["7"]""", "--uid-owner 7 -j RETURN")]
    public void Each_key_becomes_its_rule(string keys, string rule)
    {
        string rules = NomadRules.In($"IgnoreUnknown=true;{Start}{keys}}};NOMAD_REGION=global")!.Render(AddressFamily.InterNetwork, "");

        Assert.Contains(rule, rules, StringComparison.Ordinal);
        Assert.Contains("--uid-owner 101 -j RETURN", rules, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("CONSUL_IPTABLES_CONFIG=")]
    [InlineData("CONSUL_IPTABLES_CONFIG=null")]
    [InlineData("CONSUL_IPTABLES_CONFIG={}")]
    [InlineData(Start + "};" + Start + "}")]
    [InlineData(Start + ""","ExcludeUIDs":[null]}""")]
    [InlineData(Start + ""","ExcludeOutboundPorts":["80\n-F"]}""")]
    [InlineData(Start + ""","ConsulDNSIP":"dns"}""")]
    [InlineData(Start + ""","ConsulDNSIP":"10.0.0.1","ConsulDNSPort":70000}""")]
    public void Invalid_rules_are_refused(string arguments) => Assert.Throws<FormatException>(() => NomadRules.In(arguments));
}
