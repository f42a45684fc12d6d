namespace K8sConsul.Api;

/// <summary>Handles the requests that need a server. A server handles them itself, and a client agent forwards them to one.</summary>
public interface IClusterApi
{
    ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken);
}
