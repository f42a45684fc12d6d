using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Vault;

/// <summary>Builds the TLS options of one connection from the files as they are at that moment.</summary>
internal static class VaultTls
{
    public static SslClientAuthenticationOptions Load(VaultTlsOptions tls, IVaultFiles files, string host)
    {
        X509Certificate2Collection authorities = ReadAuthorities(tls, files);
        TrustedAuthorities trusted = authorities.Count > 0 ? new(authorities) : TrustedAuthorities.SystemRoots;
        SslClientAuthenticationOptions options = tls.SkipVerify ? TrustedAuthorities.UnverifiedClientOptions() : trusted.ClientOptions();
        options.TargetHost = tls.ServerName.Length > 0 ? tls.ServerName : host;
        options.ClientCertificateContext = ReadClientCertificate(tls, files);
        return options;
    }

    private static X509Certificate2Collection ReadAuthorities(VaultTlsOptions tls, IVaultFiles files)
    {
        if (tls.CaPem.Length > 0)
        {
            return Parse(tls.CaPem, "the CA's PEM text");
        }

        if (tls.CaFile.Length > 0)
        {
            return Parse(files.ReadText(tls.CaFile), tls.CaFile);
        }

        return tls.CaPath.Length > 0 ? Parse(string.Join('\n', files.List(tls.CaPath).Select(files.ReadText)), tls.CaPath) : [];
    }

    private static SslStreamCertificateContext? ReadClientCertificate(VaultTlsOptions tls, IVaultFiles files)
    {
        if (tls.CertFile.Length == 0)
        {
            return tls.KeyFile.Length == 0 ? null : throw new VaultException("the client key for Vault needs a client certificate");
        }

        var chain = new PemText(files.ReadText(tls.CertFile));
        PemText key = tls.KeyFile.Length > 0 ? new PemText(files.ReadText(tls.KeyFile), tls.KeyFile) : chain;
        return TlsIdentity.TryLoad(chain, key, out string error)
            ?? throw new VaultException($"cannot use the client certificate {tls.CertFile}: {error}");
    }

    private static X509Certificate2Collection Parse(string pem, string origin)
    {
        var certificates = new X509Certificate2Collection();
        return CertificateFiles.TryAddAuthorities(pem, certificates)
            ? certificates
            : throw new VaultException($"{origin} contains no PEM certificate, or a damaged one");
    }
}
