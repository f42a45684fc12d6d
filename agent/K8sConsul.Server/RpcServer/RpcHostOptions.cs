using System.Net;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Subscriptions;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Server.RpcServer;

/// <summary>Where the RPC port listens, and which connections it keeps.</summary>
internal sealed record RpcHostOptions
{
    public required IPEndPoint EndPoint { get; init; }

    public required TimeProvider Time { get; init; }

    /// <summary>
    /// A new connection that sends nothing for this long is closed. The default is 5 s, like Consul's <c>rpc_handshake_timeout</c>.
    /// </summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Returns the limit of connections from one address, and is called for each new connection. Connections above the limit are closed at
    /// once. The default, 0, means no limit.
    /// </summary>
    public Func<int> ConnectionsPerClientMax { get; init; } = static () => 0;

    /// <summary>The limit of direct calls, each of which has a connection. Further callers use HTTP/2.</summary>
    public int DirectCallsMax { get; init; } = 512;

    /// <summary>Admits connections, and the bodies of forwarded requests.</summary>
    public required MemoryBudget Memory { get; init; }

    /// <summary>Whether a server of any datacenter has the address. Its connections are not refused for lack of memory.</summary>
    public Predicate<IPAddress> IsServer { get; init; } = static _ => false;

    /// <summary>When this is null, only plaintext connections are accepted.</summary>
    public IRpcTls? Tls { get; init; }

    /// <summary>Part of the name that the certificates of this server's peers must have.</summary>
    public string Datacenter { get; init; } = string.Empty;

    /// <summary>Whether a certificate is one that the servers signed for a client agent (<c>auto_encrypt</c>).</summary>
    public Predicate<X509Certificate2> IsAutoEncryptCertificate { get; init; } = static _ => false;

    /// <summary>When this is null, subscriptions are refused, as by servers of earlier releases.</summary>
    public SubscriptionService? Subscriptions { get; init; }

    /// <summary>Connection middleware that runs after the TLS handshake and before any call.</summary>
    public Func<ConnectionDelegate, ConnectionDelegate> Guard { get; init; } = static next => next;

    /// <summary>Called for each connection that is accepted, before anything is read from it.</summary>
    public Action OnConnection { get; init; } = static () => { };
}
