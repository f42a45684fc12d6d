using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Server.RpcServer;

/// <summary>The gRPC response that has only a status, for a call that is refused before it reaches its method.</summary>
internal static class TrailersOnlyResponse
{
    public static void Write(HttpResponse response, StatusCode status, string message)
    {
        response.ContentType = "application/grpc";
        response.Headers.GrpcStatus = status.ToString("D");
        response.Headers.GrpcMessage = Uri.EscapeDataString(message);
    }
}
