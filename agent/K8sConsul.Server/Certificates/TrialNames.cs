using System.Net;
using K8sConsul.Go;

namespace K8sConsul.Server.Certificates;

/// <summary>Names for a further trial leaf. The name constraints of a new root may permit a service's leaf, and exclude these.</summary>
/// <param name="Owner">What needs the names, as an error message says it.</param>
internal sealed record TrialNames(string Owner, IReadOnlyList<string> DnsNames, IReadOnlyList<IPAddress> Addresses)
{
    public static TrialNames OfAgents { get; } =
        new("auto_encrypt, which needs localhost, 127.0.0.1 and ::1", ["localhost"], [IPAddress.Loopback, IPAddress.IPv6Loopback]);

    public static TrialNames OfGateway(string name, IReadOnlyList<string> dnsNames) =>
        new($"the ingress gateway {GoText.Quote(name)}, which needs its Hosts and *.ingress.DOMAIN", dnsNames, []);

    public LeafProfile ToProbe(string trustDomain) => LeafProfile.Probe(trustDomain) with { DnsNames = DnsNames, Addresses = Addresses };
}
