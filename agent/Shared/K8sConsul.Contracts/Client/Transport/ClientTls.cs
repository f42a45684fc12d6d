using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client.Transport;

/// <summary>Whom a client trusts and what it shows of itself.</summary>
internal sealed class ClientTls
{
    private readonly ConsulClientOptions _options;
    private readonly TrustedAuthorities _authorities;
    private readonly SslStreamCertificateContext? _certificate;

    private ClientTls(ConsulClientOptions options, X509Certificate2Collection? authorities, SslStreamCertificateContext? certificate)
    {
        _options = options;
        _authorities = authorities is null ? TrustedAuthorities.SystemRoots : new TrustedAuthorities(authorities);
        _certificate = certificate;
    }

    public static bool IsWanted(ConsulClientOptions options)
    {
        return options.CaPem.Length > 0 || options.CaFile.Length > 0 || options.CaPath.Length > 0 || options.ClientCertFile.Length > 0
            || options.ClientKeyFile.Length > 0;
    }

    /// <summary>Reads the files of the options. They are read, and refused, for plain HTTP too.</summary>
    public static ClientTls? TryLoad(ConsulClientOptions options, out string error)
    {
        SslStreamCertificateContext? certificate = null;
        error = string.Empty;
        if (options.ClientCertFile.Length > 0 && options.ClientKeyFile.Length > 0)
        {
            certificate = TlsIdentity.TryRead(options.ClientCertFile, options.ClientKeyFile, out error);
        }
        else if (options.ClientCertFile.Length > 0 || options.ClientKeyFile.Length > 0)
        {
            error = "both client cert and client key must be provided";
        }

        if (error.Length > 0)
        {
            return null;
        }

        X509Certificate2Collection? authorities = LoadAuthorities(options, out error);
        return error.Length > 0 ? null : new ClientTls(options, authorities, certificate);
    }

    public static string Explain(AuthenticationException failure)
    {
        // SslStream has no code for this; a plain HTTP server's answer is no TLS record.
        return failure.Message.Contains("frame", StringComparison.Ordinal)
            ? "http: server gave HTTP response to HTTPS client"
            : $"remote error: tls: {failure.GetBaseException().Message}";
    }

    public SslClientAuthenticationOptions ToOptions(string host)
    {
        string name = _options.TlsServerName.Length > 0 ? _options.TlsServerName : host;
        SslClientAuthenticationOptions options =
            _options.SkipTlsVerification ? TrustedAuthorities.UnverifiedClientOptions() : _authorities.ClientOptions();
        options.TargetHost = name;
        options.ClientCertificateContext = _certificate;
        return options;
    }

    private static X509Certificate2Collection? LoadAuthorities(ConsulClientOptions options, out string error)
    {
        var authorities = new X509Certificate2Collection();
        if (options.CaPem.Length > 0)
        {
            return Import(new PemText(options.CaPem, "the given text"), "Error loading CA PEM", authorities, out error) ? authorities : null;
        }

        if (options.CaFile.Length > 0)
        {
            return LoadFile(options.CaFile, "Error loading CA File", authorities, out error) ? authorities : null;
        }

        error = string.Empty;
        if (options.CaPath.Length == 0)
        {
            return null;
        }

        foreach (string file in FilesOf(options.CaPath))
        {
            if (!LoadFile(file, "Error loading CA Path", authorities, out error))
            {
                return null;
            }
        }

        if (!Path.Exists(options.CaPath))
        {
            error = $"lstat {options.CaPath}: no such file or directory";
            return null;
        }

        return authorities;
    }

    /// <summary>Go walks the path, which may also be a single file.</summary>
    private static string[] FilesOf(string path)
    {
        if (!Directory.Exists(path))
        {
            return File.Exists(path) ? [path] : [];
        }

        string[] files = Directory.GetFiles(path, "*", SearchOption.AllDirectories);
        Array.Sort(files, StringComparer.Ordinal);
        return files;
    }

    private static bool LoadFile(string path, string failed, X509Certificate2Collection target, out string error)
    {
        PemText? pem = PemText.TryRead(path, out error);
        if (pem is null)
        {
            error = $"{failed}: {error}";
            return false;
        }

        return Import(pem, failed, target, out error);
    }

    private static bool Import(PemText pem, string failed, X509Certificate2Collection target, out string error)
    {
        error = CertificateFiles.TryAddAuthorities(pem, target) ? string.Empty : $"{failed}: Couldn't parse PEM in: {pem.Name}";
        return error.Length == 0;
    }
}
