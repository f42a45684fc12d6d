using System.Collections.Frozen;
using System.Security.Cryptography.X509Certificates;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.RpcServer;

/// <summary>Who may call an RPC method.</summary>
internal enum RpcCaller
{
    /// <summary>Every agent that may connect. The method must authorize each request by its ACL token.</summary>
    AnyAgent,

    /// <summary>Servers of this datacenter. The method takes no token.</summary>
    LocalServer,
}

/// <summary>Checks the caller of every method on the RPC port. A method that is not listed here cannot be called.</summary>
internal sealed partial class RpcAuthorization(RpcHostOptions options, ILogger<RpcAuthorization> logger)
{
    private const string Internal = "/k8sconsul.internal.v1.Internal/";

    public static readonly FrozenDictionary<string, RpcCaller> Callers = new Dictionary<string, RpcCaller>(StringComparer.Ordinal)
    {
        ["/k8sconsul.subscriptions.v1.Subscriber/Subscribe"] = RpcCaller.AnyAgent,
        [Internal + "Call"] = RpcCaller.AnyAgent,
        [Internal + "StreamedCall"] = RpcCaller.AnyAgent,
        [Internal + "BatchedReads"] = RpcCaller.AnyAgent,
        [Internal + "StreamedReads"] = RpcCaller.AnyAgent,
        [Internal + "Transfer"] = RpcCaller.AnyAgent,
        [Internal + "Raft"] = RpcCaller.LocalServer,
        [Internal + "RaftBatches"] = RpcCaller.LocalServer,
        [Internal + "Peers"] = RpcCaller.LocalServer,
        [Internal + "Stats"] = RpcCaller.LocalServer,
        [Internal + "Report"] = RpcCaller.LocalServer,
        [Internal + "HashState"] = RpcCaller.LocalServer,
        [Internal + "DeliverVerdict"] = RpcCaller.LocalServer,
    }.ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Runs after routing. A path that matches no gRPC method is passed on, and gets the status Unimplemented.</summary>
    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>()?.Method.FullName is not { } method
            || FindRefusal(method, context.Connection.ClientCertificate) is not { } reason)
        {
            return next(context);
        }

        LogRefused(method, context.Connection.RemoteIpAddress, reason);
        TrailersOnlyResponse.Write(context.Response, StatusCode.PermissionDenied, reason);
        return Task.CompletedTask;
    }

    /// <param name="method">The full name of the gRPC method.</param>
    /// <param name="certificate">Verified by the TLS handshake; null when the caller has shown none.</param>
    /// <returns>Null when the call is allowed.</returns>
    public string? FindRefusal(string method, X509Certificate2? certificate)
    {
        if (!Callers.TryGetValue(method, out RpcCaller allowed))
        {
            return "the method does not state who may call it";
        }

        return allowed == RpcCaller.AnyAgent ? null : WhyNotServer(options, certificate);
    }

    /// <summary>Whether the caller has the address of a server of this datacenter, and could take part in Raft.</summary>
    public static bool IsFromServer(RpcHostOptions host, ConnectionInfo connection) =>
        connection.RemoteIpAddress is { } address && host.IsServer(address) && MayUseRaft(host, connection);

    /// <summary>Whether the caller's certificate admits it to the methods of servers, from any address.</summary>
    public static bool MayUseRaft(RpcHostOptions host, ConnectionInfo connection) =>
        WhyNotServer(host, connection.ClientCertificate) is null;

    private static string? WhyNotServer(RpcHostOptions host, X509Certificate2? certificate)
    {
        // No certificate means that verify_incoming was off when the connection was made; a reload leaves open connections alone.
        if (certificate is null)
        {
            return null;
        }

        if (host.IsAutoEncryptCertificate(certificate))
        {
            return "only servers may call this method, and the certificate was issued to a client agent";
        }

        // The same name that this server expects when it connects to its peers.
        return host.Tls is { VerifiesServerHostname: true } tls
            && tls.RpcClient(host.Datacenter).TargetHost is { } name
            && !certificate.MatchesHostname(name)
            ? $"only servers may call this method, and the certificate is not valid for {name}"
            : null;
    }

    [LoggerMessage(1142, LogLevel.Warning, "refused an RPC: method={Method} from={From} error={Error}")]
    private partial void LogRefused(string method, System.Net.IPAddress? from, string error);
}
