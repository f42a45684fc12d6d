using K8sConsul.Agent.Diagnostics.Observing;
using K8sConsul.Api;
using K8sConsul.Api.Memory;

namespace K8sConsul.Agent.Diagnostics.Serving;

/// <summary><c>GET /v1/agent/diagnosis</c>, which Consul does not have: what <c>consul status</c> would show to the caller.</summary>
/// <remarks>It is open, because it must work without a server that could verify the token. Each of its reads checks that token.</remarks>
internal sealed class DiagnosisEndpoint(string datacenter, ReadOnBehalf serve, MemoryBudget budget, TimeProvider time)
{
    private readonly SharedDiagnoses _shared = new(time);

    public bool IsOnKubernetes { get; init; }

    public ApiRoute Route() =>
        new("/v1/agent/diagnosis", new ApiOperation("GET", ApiScope.Agent, Permission.Open, ReadAsync) { UsesToken = true });

    private async ValueTask<ApiResponse> ReadAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        DiagnosisReport? report =
            await _shared.GetAsync(request.Token, () => DiagnoseAsync(request), cancellationToken).ConfigureAwait(false);
        return report is null
            ? ApiResponse.Text(429, "This agent is busy with the diagnoses of other callers; try again")
            : ApiResponse.Json(request, report.Write);
    }

    /// <summary>Later callers get the result too, so only the observer's own deadline ends it.</summary>
    private async Task<DiagnosisReport> DiagnoseAsync(ApiRequest caller)
    {
        using var observer = new Observer(new InProcessReader(caller, serve, budget), Observer.DefaultTimeout, time);
        Observations seen = await observer.ObserveAsync().ConfigureAwait(false);

        // The names of datacenters are public, and the web UI must know whose diagnosis it shows.
        return new DiagnosisReport(Diagnosis.Of(seen with { Datacenter = datacenter, IsObservedInPod = IsOnKubernetes }, skipped: []));
    }
}
