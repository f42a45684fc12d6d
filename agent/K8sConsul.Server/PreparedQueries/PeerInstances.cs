using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>The health read by which a prepared query fails over to a peer.</summary>
internal static class PeerInstances
{
    public static ApiRequest Request(string peer, ApiRequest request, PreparedQueryRecord query) => new()
    {
        Method = "GET",
        Path = "/v1/health/service/" + query.Service.Service,
        Query = ApiQuery.Of([new("peer", peer), .. request.Query.Parameters.Where(static p => p.Key is "stale" or "consistent")]),
        Token = query.Token.Length > 0 ? query.Token : request.Token,
        Source = request.Source,
    };

    /// <returns>Null if the response is no list of instances.</returns>
    public static List<HealthRecord>? Parse(ReadOnlySpan<byte> response, string peer)
    {
        try
        {
            return
            [
                .. GoJsonParser.Parse(response).Items.Select(entry => new HealthRecord(
                    ApiFields.ReadNodeRecord(entry["Node"], JsonPlace.Lenient) with { PeerName = peer },
                    ApiFields.ReadServiceRecord(entry["Service"], JsonPlace.Lenient) with { PeerName = peer },
                    [.. entry["Checks"].Items.Select(c => ApiFields.ReadCheckRecord(c, JsonPlace.Lenient) with { PeerName = peer })])),
            ];
        }
        catch (GoJsonException)
        {
            return null;
        }
    }
}
