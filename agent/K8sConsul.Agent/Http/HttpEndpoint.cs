using System.Net;
using System.Net.Security;
using System.Net.Sockets;

namespace K8sConsul.Agent.Http;

/// <summary>An address of the HTTP API.</summary>
/// <param name="Tls">Null for plain HTTP; asked for each connection.</param>
public sealed record HttpEndpoint(EndPoint EndPoint, Func<SslServerAuthenticationOptions>? Tls)
{
    /// <summary>Whether it serves only HTTP/1, and leaves HTTP/2 to <see cref="GrpcRefusal"/>.</summary>
    public bool RefusesGrpc { get; init; }

    public string Network => EndPoint is UnixDomainSocketEndPoint ? "unix" : "tcp";
}
