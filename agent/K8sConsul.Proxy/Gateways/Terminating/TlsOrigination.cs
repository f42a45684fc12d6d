using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Security;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Gateways.Terminating;

/// <summary>TLS from a terminating gateway to the instances of a linked service. Each connection uses the latest files.</summary>
/// <param name="Sni">The name that the instances must prove. If it is empty, each must prove its own host name or IP address.</param>
internal sealed record TlsOrigination(TlsFiles Files, string Sni) : TlsTransport
{
    public override SslClientAuthenticationOptions TlsOptions(InstanceAddress instance, Offer offer, ServiceContext service)
    {
        TlsMaterial material = service.Links.Files.GetValueOrDefault(Files)?.Value
            ?? throw new ConnectException($"{Files.CaFile} is not loaded");
        string name = Sni.Length > 0 ? Sni.TrimEnd('.') : instance.HostName ?? ((IPEndPoint)instance.EndPoint).Address.ToString();
        SslClientAuthenticationOptions options = OptionsFor(name, material.Roots, material.Certificate, offer, service);
        options.RemoteCertificateValidationCallback = (_, _, chain, errors) => Verify(name, chain, material.Roots.Judge(chain, errors));
        return options;
    }

    public override string? DigestOfFiles(ServiceContext service) => service.Links.Files.GetValueOrDefault(Files)?.Value?.Digest;

    /// <summary>Throws in place of returning false, so that the log has the reason.</summary>
    private bool Verify(string name, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.RemoteCertificateNameMismatch)
        {
            throw new AuthenticationException($"the instance's certificate is not valid for {name}; set SNI to a name that it has");
        }

        if (errors != SslPolicyErrors.None)
        {
            string? reason = chain is null ? "it sent none" : TrustedAuthorities.Explain(chain);
            throw new AuthenticationException($"the instance's certificate is not trusted by {Files.CaFile}: {reason}");
        }

        return true;
    }
}
