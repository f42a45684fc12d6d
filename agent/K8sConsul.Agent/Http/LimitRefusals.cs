using System.Text;
using K8sConsul.Api;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Http;

/// <summary>
/// Counts the HTTP requests that any limit refuses. Status 500 is not counted here, because Consul also uses it for a caller's mistakes.
/// </summary>
internal sealed class LimitRefusals(JobBoard jobs)
{
    private const int TextBytesMax = 1024;

    /// <summary>These routes use the statuses 429 and 503 to describe something else than the request.</summary>
    private static readonly string[] _healthRoutes = ["/v1/agent/health/", "/v1/operator/autopilot/", "/v1/status/"];

    private readonly Job _job = jobs.Job(JobKinds.RateLimit);

    public void Count(ApiRoute route, ApiResponse response)
    {
        if (response.Status is not (429 or 503))
        {
            _job.Succeeded();
        }
        else if (!IsAboutHealth(route))
        {
            // Only the limit on RPCs responds without a text.
            bool hasText = response.TryGetBody(TextBytesMax, out ReadOnlyMemory<byte> body) && !body.IsEmpty;
            string error = hasText ? Encoding.UTF8.GetString(body.Span) : "limits.rpc_rate is exceeded";
            _job.Failed($"{route.Path}: {RateRefusals.Explain(error, response.Code)}");
        }
    }

    /// <summary>Counts a request that was refused before its route was looked up.</summary>
    public void CountUnrouted(ApiRefusedException refused) => _job.Failed(refused.Message);

    private static bool IsAboutHealth(ApiRoute route) =>
        Array.Exists(_healthRoutes, prefix => route.Path.StartsWith(prefix, StringComparison.Ordinal));
}
