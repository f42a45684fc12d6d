using System.Net;
using System.Net.Security;

namespace K8sConsul.Agent.Configuration;

/// <summary>TLS of the agent, resolved for each place that speaks it. Files are named here and read by <see cref="Tls.AgentTls"/>.</summary>
public sealed record TlsConfig
{
    public required TlsEndpointConfig Https { get; init; }

    public required TlsEndpointConfig Grpc { get; init; }

    /// <summary>Why <see cref="Grpc"/> must not be used; null if it may. Unlike other mistakes, it does not stop the agent.</summary>
    public required string? GrpcMistake { get; init; }

    /// <summary>Without a file of its own, the gRPC port shows the certificate of <c>auto_encrypt</c>.</summary>
    public required bool GrpcUsesAutoCert { get; init; }

    /// <summary>Between agents, both as server and as client.</summary>
    public required TlsEndpointConfig InternalRpc { get; init; }

    /// <summary>Servers must show a certificate for <c>server.DATACENTER.DOMAIN</c>. It implies that outgoing connections are verified.</summary>
    public required bool VerifyServerHostname { get; init; }

    /// <summary>The DNS domain of the cluster, without a dot at its end.</summary>
    public required string Domain { get; init; }

    /// <summary>Checks use the agent's certificates instead of the system's authorities.</summary>
    public required bool UseForChecks { get; init; }

    /// <summary>What checks with the agent's certificates expect of a server when they name nothing; empty for <see cref="NodeName"/>.</summary>
    public required string ServerName { get; init; }

    public required string NodeName { get; init; }

    public required AutoEncryptConfig AutoEncrypt { get; init; }

    /// <summary>The key of a CA of <see cref="InternalRpc"/>, with which a server signs its own certificate; empty for none.</summary>
    public required string CaKeyFile { get; init; }

    /// <summary>For the name in that certificate.</summary>
    public required string Datacenter { get; init; }

    /// <summary>For that certificate too.</summary>
    public required IReadOnlyList<IPAddress> AdvertisedAddresses { get; init; }

    /// <summary>For <see cref="AutoEncryptConfig.FollowsCa"/>.</summary>
    public required string DataDirectory { get; init; }

    internal bool IssuesOwn => CaKeyFile.Length > 0;

    /// <summary>Whether the HTTPS port has a certificate from the start.</summary>
    internal bool HttpsHasCertificate => IssuesOwn || Https is { CertFile: not "", KeyFile: not "" };
}

/// <summary>Certificates that servers sign for client agents (<c>auto_encrypt</c>).</summary>
public sealed record AutoEncryptConfig
{
    /// <summary>A server signs.</summary>
    public required bool AllowTls { get; init; }

    /// <summary>A client asks for its certificate, and shows it where no file has one.</summary>
    public required bool Tls { get; init; }

    /// <summary>A client takes over the servers' present CAs with each certificate.</summary>
    public required bool FollowsCa { get; init; }

    /// <summary>Of the certificate, besides <c>localhost</c>.</summary>
    public required IReadOnlyList<string> DnsNames { get; init; }

    /// <summary>Of the certificate, besides those of loopback.</summary>
    public required IReadOnlyList<IPAddress> IpAddresses { get; init; }
}

/// <summary>TLS of one endpoint. An empty path is "none".</summary>
public sealed record TlsEndpointConfig
{
    public required string CaFile { get; init; }

    /// <summary>A folder of authorities; ignored beside a <see cref="CaFile"/>.</summary>
    public required string CaPath { get; init; }

    /// <summary>Without both of these there is no certificate.</summary>
    public required string CertFile { get; init; }

    public required string KeyFile { get; init; }

    /// <summary>As given; <see cref="TlsVersion"/> understands it.</summary>
    public required string MinVersion { get; init; }

    /// <summary>Empty leaves the choice to the platform. Those of TLS 1.3 are always on.</summary>
    public required IReadOnlyList<TlsCipherSuite> CipherSuites { get; init; }

    /// <summary>Clients must show a certificate of one of the authorities.</summary>
    public required bool VerifyIncoming { get; init; }

    public required bool VerifyOutgoing { get; init; }
}
