using System.Globalization;
using System.Text;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Proxies;

/// <summary>
/// Many blocking reads of <c>/v1/health/connect</c> in one request. With a connection for each, a proxy with hundreds of upstreams would
/// exceed <c>limits.http_max_conns_per_client</c>.
/// </summary>
/// <param name="cluster">With views and the cache in front. It filters each read by the caller's token.</param>
internal sealed class ProxyHealthEndpoint(AgentContext agent, IClusterApi cluster)
{
    private const int TargetsMax = 4096;

    public IEnumerable<ApiRoute> Routes() =>
        [new("/v1/agent/connect/proxy-health", new ApiOperation("GET", ApiScope.Agent, Permission.AnyToken, ReadAsync))];

    private async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ApiQuery[] targets = [.. request.Query.All("target").Take(TargetsMax + 1).Select(Parse)];
        if (targets.Length is 0 or > TargetsMax)
        {
            throw ApiRefusedException.BadRequest($"Expected 1 to {TargetsMax} targets");
        }

        using var deadline = new Deadline(LongPoll.WaitOf(request, agent.Config.Queries), agent.Time, cancellationToken);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        Task<Outcome?>[] reads = [.. targets.Select((target, position) => WatchAsync(request, target, position, stop.Token))];
        await Task.WhenAny(reads).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        Outcome?[] outcomes = await Task.WhenAll(reads).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return ApiResponse.Json(request, json =>
        {
            json.BeginArray();
            Array.ForEach(outcomes, outcome => outcome?.Write(json));
            json.EndArray();
        });
    }

    /// <returns>Null if it had no result yet.</returns>
    private async Task<Outcome?> WatchAsync(ApiRequest request, ApiQuery target, int position, CancellationToken stop)
    {
        try
        {
            // A blocking read would miss that the index has gone back since the last request, as it may after a restore.
            using (ApiResponse present = await cluster.InvokeAsync(ReadOf(request, target, index: ""), stop).ConfigureAwait(false))
            {
                if (present.Status != 200 || LongPoll.IndexOf(present).ToString(CultureInfo.InvariantCulture) != target["index"])
                {
                    return Outcome.Of(position, present);
                }
            }

            using ApiResponse next = await cluster.InvokeAsync(ReadOf(request, target, target["index"]), stop).ConfigureAwait(false);
            return Outcome.Of(position, next);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return null;
        }
    }

    private static ApiQuery Parse(string text) =>
        ApiQuery.Parse(text) is { } target
        && target["service"].Length > 0
        && target.Parameters.All(static parameter => parameter.Key is "service" or "dc" or "filter" or "index")
            ? target
            : throw ApiRefusedException.BadRequest("A target must be a query string with service, and optionally dc, filter and index");

    private static ApiRequest ReadOf(ApiRequest request, ApiQuery target, string index) => new()
    {
        Method = "GET",
        Path = "/v1/health/connect/" + target["service"],
        Argument = target["service"],
        Query = ApiQuery.Of(
            [.. target.Parameters.Where(static p => p.Key is "dc" or "filter"), new("index", index), new("cached", ""), new("stale", "")]),
        Token = request.Token,
        Source = request.Source,
    };

    private sealed record Outcome(int Target, int Status, ulong Index, GoJsonValue Body)
    {
        public static Outcome Of(int target, ApiResponse response) => new(
            target,
            response.Status,
            LongPoll.IndexOf(response),
            response.Status == 200 ? GoJsonParser.Parse(response.Body.Span) : GoJsonValue.Of(Encoding.UTF8.GetString(response.Body.Span)));

        public void Write(GoJsonWriter json)
        {
            json.BeginObject();
            json.Name("Target"u8);
            json.Number(Target);
            json.Name("Status"u8);
            json.Number(Status);
            json.Name("Index"u8);
            json.Number(Index);
            json.Name(Status == 200 ? "Instances"u8 : "Error"u8);
            json.Value(Body);
            json.EndObject();
        }
    }
}
