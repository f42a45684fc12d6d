using static K8sConsul.Benchmarks.Load.DnsQuery;

namespace K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

/// <summary>Each kind of DNS query, against the <see cref="TypicalData"/>.</summary>
internal static class DnsSamples
{
    public static IEnumerable<Sample> All =>
    [
        new("dns-service-a", new DnsCall("web.service.consul", TypeA)),
        new("dns-service-srv", new DnsCall("web.service.consul", TypeSrv)),
        new("dns-service-tcp", new DnsCall("web.service.consul", TypeSrv) { UsesTcp = true }),
        new("dns-service-tag", new DnsCall("primary.web.service.dc1.consul", TypeA)),
        new("dns-service-rfc2782", new DnsCall("_web._tcp.service.consul", TypeSrv)),
        new("dns-connect", new DnsCall("web.connect.consul", TypeA)),
        new("dns-ingress", new DnsCall("web.ingress.consul", TypeA)),
        new("dns-query", new DnsCall("nearest.query.consul", TypeA)),
        new("dns-node-a", new DnsCall("web-node-1.node.consul", TypeA)),
        new("dns-node-ipv6", new DnsCall("six.node.consul", TypeAaaa)),
        new("dns-node-txt", new DnsCall("server1.node.consul", TypeTxt)),
        new("dns-address", new DnsCall("0a010001.addr.dc1.consul", TypeA)),
        new("dns-reverse", new DnsCall("1.0.1.10.in-addr.arpa", TypePtr)),
        new("dns-soa", new DnsCall("consul", TypeSoa)),
        new("dns-ns", new DnsCall("consul", TypeNs)),
        new("dns-missing", new DnsCall("absent.service.consul", TypeA) { Exists = false }),
    ];
}
