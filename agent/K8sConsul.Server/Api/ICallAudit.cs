using System.Net;

namespace K8sConsul.Api;

/// <summary>Writes the requests that reach a server from other agents to its audit log.</summary>
public interface ICallAudit
{
    /// <summary>False for a request that this log leaves out.</summary>
    bool Takes(ApiRequest request);

    /// <summary>Passes a request to <paramref name="api"/>, and logs its start and its outcome.</summary>
    /// <param name="sender">The other end of the connection.</param>
    ValueTask<ApiResponse> InvokeAsync(IClusterApi api, ApiRequest request, IPEndPoint sender, CancellationToken cancellationToken);

    /// <summary>Logs both events of a read that has already ended.</summary>
    void Record(ApiRequest request, IPEndPoint sender, int status);
}
