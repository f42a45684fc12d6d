using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Http;

/// <summary>A response from the proxy itself.</summary>
/// <param name="Flag">Envoy's response flag, for access logs.</param>
internal sealed record LocalReply(int Status, int GrpcStatus, string Text, string? Flag = null)
{
    /// <summary>Tells a calling proxy that the application has not received the request. Never taken from an application.</summary>
    public const string UnprocessedHeader = "x-consul-unprocessed";

    public static readonly LocalReply Redirect = new(307, 13, "the path has escaped slashes");
    public static readonly LocalReply BadTarget = new(400, 13, "invalid request target", "DPE");
    public static readonly LocalReply BadHeader = new(400, 13, "a header name contains an underscore", "DPE");
    public static readonly LocalReply BadRequest = new(400, 13, "the request cannot be forwarded", "DPE");
    public static readonly LocalReply Denied = new(403, 7, "RBAC: access denied");
    public static readonly LocalReply NoRoute = new(404, 12, "no route", "NR");
    public static readonly LocalReply HeadersTooLarge = new(431, 8, "request headers too large", "DPE");
    public static readonly LocalReply CallerGone = new(499, 1, "the caller closed the request", "DC");
    public static readonly LocalReply NoInstance = new(503, 14, "no healthy upstream", "UH");
    public static readonly LocalReply Unreachable = new(503, 14, "upstream connect error", "UF");
    public static readonly LocalReply Reset = new(503, 14, "upstream reset before headers", "UC");
    public static readonly LocalReply Overflow = new(503, 14, "upstream overflow", "UO");
    public static readonly LocalReply Timeout = new(504, 4, "upstream request timeout", "UT");

    public Task WriteAsync(HttpContext context)
    {
        HttpResponse response = context.Response;
        if (context.Request.ContentType is { } type
            && (type == "application/grpc" || type.StartsWith("application/grpc+", StringComparison.Ordinal)))
        {
            response.StatusCode = StatusCodes.Status200OK;
            response.ContentType = "application/grpc";
            response.Headers.GrpcStatus = GrpcStatus.ToString(CultureInfo.InvariantCulture);
            response.Headers.GrpcMessage = Text;
            return Task.CompletedTask;
        }

        response.StatusCode = Status;
        response.ContentType = "text/plain";
        response.ContentLength = Text.Length;
        return response.WriteAsync(Text, CancellationToken.None);
    }
}
