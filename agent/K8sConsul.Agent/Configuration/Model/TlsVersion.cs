using System.Security.Authentication;

namespace K8sConsul.Agent.Configuration;

/// <summary>The least version of TLS, as <c>tls_min_version</c> says it. Versions before 1.2 are broken and never spoken.</summary>
internal static class TlsVersion
{
    private const SslProtocols Usual = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <param name="name">In the spelling of Consul 1.8 or of its successors; empty is the default.</param>
    /// <returns>Null when there is no such version.</returns>
    public static SslProtocols? From(string name)
    {
        return name switch
        {
            "" or "TLS_AUTO" or "tls12" or "TLSv1_2" or "tls10" or "TLSv1_0" or "tls11" or "TLSv1_1" => Usual,
            "tls13" or "TLSv1_3" => SslProtocols.Tls13,
            _ => null,
        };
    }

    /// <summary>A version that is asked for and not spoken.</summary>
    public static bool IsOutdated(string name)
    {
        return name is "tls10" or "TLSv1_0" or "tls11" or "TLSv1_1";
    }
}
