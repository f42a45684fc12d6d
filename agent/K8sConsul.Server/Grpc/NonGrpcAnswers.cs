using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Grpc.Core;

namespace K8sConsul.Grpc;

/// <summary>
/// Fails calls whose answer is HTTP but not gRPC with grpc-go's code and words, before Grpc.Net.Client finds its own: Consul shows them as the
/// output of a health check.
/// </summary>
internal sealed class NonGrpcAnswers(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const string GrpcType = "application/grpc";

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        string contentType = response.Content.Headers.NonValidated.TryGetValues("content-type", out HeaderStringValues values) ? values.ToString() : "";
        if (response.StatusCode == HttpStatusCode.OK && IsGrpc(contentType))
        {
            return response;
        }

        int status = (int)response.StatusCode;
        string reason = string.IsNullOrEmpty(response.ReasonPhrase) ? response.StatusCode.ToString() : response.ReasonPhrase;
        string type = contentType.Length == 0 ? "missing content-type field" : $"received the unexpected content-type \"{contentType}\"";
        response.Dispose();
        throw new RpcException(new Status(CodeOf(status), string.Create(CultureInfo.InvariantCulture, $"{reason}: HTTP status code {status}; transport: {type}")));
    }

    private static bool IsGrpc(string contentType) =>
        contentType.StartsWith(GrpcType, StringComparison.OrdinalIgnoreCase)
        && (contentType.Length == GrpcType.Length || contentType[GrpcType.Length] is '+' or ';');

    /// <summary>The table of the gRPC specification.</summary>
    private static StatusCode CodeOf(int httpStatus) => httpStatus switch
    {
        400 => StatusCode.Internal,
        401 => StatusCode.Unauthenticated,
        403 => StatusCode.PermissionDenied,
        404 => StatusCode.Unimplemented,
        429 or 502 or 503 or 504 => StatusCode.Unavailable,
        _ => StatusCode.Unknown,
    };
}
