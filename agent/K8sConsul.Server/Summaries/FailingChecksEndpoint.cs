using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Reading;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>
/// <c>/v1/internal/ui/failing-checks?node=NAME</c> or <c>?service=NAME</c>: for how long each failing check has had its status. The checks
/// of a service include those of its nodes and sidecars. The response has ages instead of times, so the caller's clock may differ.
/// </summary>
internal sealed class FailingChecksEndpoint(StateReader reader, FailureTimes times)
{
    public ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string node = request.Query["node"];
        string service = request.Query["service"];
        if ((node.Length == 0) == (service.Length == 0))
        {
            throw ApiRefusedException.BadRequest("Exactly one of the parameters 'node' and 'service' is required");
        }

        return reader.ReadAsync(
            request,
            static (view, watches) => (view.Whole.HealthIndex(watches), view),
            view => Respond(request, node.Length > 0 ? view.ChecksOfNode(node, watches: null).Checks : ChecksOfService(view, service)),
            tellConsistency: false,
            cancellationToken);
    }

    private static IEnumerable<CheckRecord> ChecksOfService(StateView view, string service) =>
        view.ServiceHealth(service, watches: null).Instances
            .Concat(view.ConnectHealth(service, watches: null).Instances)
            .SelectMany(static instance => instance.Checks);

    private ApiResponse Respond(ApiRequest request, IEnumerable<CheckRecord> checks)
    {
        List<CheckRecord> failing = [.. checks.Where(FailureTimes.IsFailing).DistinctBy(static check => (check.Node, check.CheckId))];
        return ApiResponse.Json(request, json => RecordJson.WriteList(json, failing, Write));
    }

    private void Write(GoJsonWriter json, CheckRecord check)
    {
        (TimeSpan age, bool isMinimum) = times.Of(check);
        json.BeginObject();
        json.Name("Node"u8);
        json.String(check.Node);
        json.Name("CheckID"u8);
        json.String(check.CheckId);
        json.Name("Status"u8);
        json.String(check.Status);
        json.Name("Seconds"u8);
        json.Number((long)age.TotalSeconds);
        SummaryEndpoints.WriteIfTrue(json, "IsMinimum"u8, isMinimum);
        json.EndObject();
    }
}
