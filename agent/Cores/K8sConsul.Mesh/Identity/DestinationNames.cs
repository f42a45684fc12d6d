using System.Security.Cryptography;
using System.Text;

namespace K8sConsul.Mesh;

/// <summary>The TLS server names by which a sidecar asks a terminating gateway for one address of a destination.</summary>
public static class DestinationNames
{
    private const int DigestBytes = 16;

    /// <summary>Each address with its name, which is <c>destination.ADDRESS.SERVICE.default.DATACENTER.internal.TRUST-DOMAIN</c>.</summary>
    /// <remarks>
    /// As in Consul, the dots and colons of the address become hyphens. If that gives no DNS label, or one that another address has too,
    /// a digest of the address takes its place.
    /// </remarks>
    public static IEnumerable<(string Address, string ServerName)> Of(
        string service, DestinationConfig destination, string datacenter, string trustDomain)
    {
        string suffix = SniNames.Service(service, string.Empty, datacenter, trustDomain);
        IEnumerable<string> addresses = destination.Addresses.Distinct(StringComparer.OrdinalIgnoreCase);
        foreach (IGrouping<string, string> alike in addresses.GroupBy(Label, StringComparer.OrdinalIgnoreCase))
        {
            bool isUsable = MeshNames.IsDnsLabel(alike.Key) && alike.Count() == 1;
            foreach (string address in alike)
            {
                yield return (address, $"destination.{(isUsable ? alike.Key : Digest(address))}.{suffix}");
            }
        }
    }

    private static string Label(string address) => address.Replace('.', '-').Replace(':', '-');

    private static string Digest(string address) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(address)), 0, DigestBytes);
}
