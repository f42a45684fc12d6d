using System.Net.Security;
using System.Security.Authentication;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Identity;

/// <summary>The TLS versions and cipher suites of one direction.</summary>
/// <param name="Tls12Suites">Names, separated by commas; empty for the system's.</param>
internal sealed record TlsPolicy(SslProtocols Versions, string Tls12Suites)
{
    public static TlsPolicy Of(DirectionalTlsConfig? config, ICollection<string> warnings) =>
        Of(config, warnings, canChooseSuites: !OperatingSystem.IsWindows());

    /// <summary>A list of suites that cannot be enforced turns TLS 1.2 off, to which it applies.</summary>
    public static TlsPolicy Of(DirectionalTlsConfig? config, ICollection<string> warnings, bool canChooseSuites)
    {
        config ??= new();
        if (config.TlsMinVersion is "TLSv1_0" or "TLSv1_1")
        {
            warnings.Add($"TLSMinVersion {config.TlsMinVersion} has no effect: the minimum is TLS 1.2");
        }

        if (config.CipherSuites.Count > 0 && !config.CipherSuites.All(static name => Enum.TryParse<TlsCipherSuite>(name, out _)))
        {
            warnings.Add("CipherSuites has an unknown name, so only TLS 1.3 is used");
            return new TlsPolicy(SslProtocols.Tls13, string.Empty);
        }

        if (config.CipherSuites.Count > 0 && !canChooseSuites)
        {
            warnings.Add("CipherSuites cannot be chosen on Windows, so only TLS 1.3 is used, which needs Windows 11 or Server 2022");
            return new TlsPolicy(SslProtocols.Tls13, string.Empty);
        }

        SslProtocols versions = config.TlsMinVersion == "TLSv1_3" ? SslProtocols.Tls13
            : config.TlsMaxVersion == "TLSv1_2" ? SslProtocols.Tls12
            : SslProtocols.Tls12 | SslProtocols.Tls13;
        return new TlsPolicy(versions, string.Join(',', config.CipherSuites));
    }

    /// <summary>Whether a cipher suite of TLS 1.2 is enabled. Without a list, .NET enables only suites with ECDHE.</summary>
    public bool Allows(TlsCipherSuite suite) => Tls12Suites.Length == 0
        ? suite.ToString().StartsWith("TLS_ECDHE_", StringComparison.Ordinal)
        : Tls12Suites.Split(',').Contains(suite.ToString(), StringComparer.Ordinal);

    /// <summary>As in Consul, the list does not restrict TLS 1.3.</summary>
    public CipherSuitesPolicy? CipherSuites() => Tls12Suites.Length == 0 || OperatingSystem.IsWindows() ? null : new(
    [
        .. Tls12Suites.Split(',').Select(Enum.Parse<TlsCipherSuite>),
        TlsCipherSuite.TLS_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256,
    ]);
}
