using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Relaying;

/// <summary>Executes prepared queries at the source, which would take a stored <c>Near</c> of <c>_agent</c> for itself.</summary>
internal sealed class SourceQueries(SourceClient source, RelayToken reader)
{
    private const string Execute = "/execute";
    private const string Agent = "_agent";

    /// <summary>Whether the request executes a query of this datacenter, and leaves the order to it.</summary>
    public static bool UsesStoredOrder(ApiRequest request) =>
        request.Method == "GET"
        && request.Path.StartsWith("/v1/query/", StringComparison.Ordinal)
        && request.Path.EndsWith(Execute, StringComparison.Ordinal)
        && request.Query["near"].Length == 0
        && (request.Query["dc"].Length == 0 || request.Query["dc"] == request.Source.Datacenter);

    public async ValueTask<ApiResponse> ExecuteAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if (await IsNearAgentAsync(request, cancellationToken).ConfigureAwait(false))
        {
            request = request.WithParameter("near", Agent);
        }

        return await source.SendAsync(request, isRepeatable: true, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>A caller may execute a query that it may not read. If the relay may not read it either, the source's order stays.</summary>
    private async Task<bool> IsNearAgentAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        var explain = new ApiRequest
        {
            Method = "GET",
            Path = request.Path[..^Execute.Length] + "/explain",
            Query = ApiQuery.Of(request.Query.Parameters.Where(static parameter => parameter.Key is "stale" or "max_stale")),
            Token = await reader.ReadAsync(cancellationToken).ConfigureAwait(false),
            Source = request.Source,
        };
        using ApiResponse response = await source.SendAsync(explain, isRepeatable: true, cancellationToken).ConfigureAwait(false);
        return response.Status == 200 && GoJsonParser.Parse(response.Body.Span)["Query"]["Service"]["Near"].Text == Agent;
    }
}
