using System.Net;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Subscriptions;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Server.RpcServer;

/// <summary>Where the RPC port listens, and which connections it keeps.</summary>
internal sealed record RpcHostOptions
{
    public required IPEndPoint EndPoint { get; init; }

    /// <summary>A connection that says nothing for this long after it was accepted is closed. Default 5 s, as Consul's <c>rpc_handshake_timeout</c>.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Connections from one address; further ones are closed at once. Asked for at each connection. 0: no limit, the default.</summary>
    public Func<int> ConnectionsPerClientMax { get; init; } = static () => 0;

    /// <summary>Null takes plain connections only.</summary>
    public IRpcTls? Tls { get; init; }

    /// <summary>Part of the name that the certificates of this server's peers must have.</summary>
    public string Datacenter { get; init; } = string.Empty;

    /// <summary>Whether the servers signed a certificate for a client agent (<c>auto_encrypt</c>).</summary>
    public Predicate<X509Certificate2> IsAutoEncryptCertificate { get; init; } = static _ => false;

    /// <summary>Null refuses subscriptions, as servers of earlier releases do.</summary>
    public SubscriptionService? Subscriptions { get; init; }

    /// <summary>Stands between TLS and the calls.</summary>
    public Func<ConnectionDelegate, ConnectionDelegate> Guard { get; init; } = static next => next;

    /// <summary>Called for each connection that is accepted, before anything is read from it.</summary>
    public Action OnConnection { get; init; } = static () => { };
}
