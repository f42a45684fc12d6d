using System.Globalization;
using System.Text;
using K8sConsul.Agent.Reporting;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Http;

/// <summary>Reports the programs whose HTTP requests keep being refused, or keep finding no instance of a service.</summary>
internal sealed class FailingCallers(JobBoard jobs, TimeProvider time)
{
    private const int TextBytesMax = 1024;

    /// <summary><c>consul status</c> and the web UI read these to find out what their token may read.</summary>
    private static readonly string[] _probedRoutes =
        ["/v1/internal/", "/v1/operator/", "/v1/acl/token", "/v1/agent/status", "/v1/agent/findings", "/v1/agent/members"];

    private readonly RepeatedFailures _refused = new(JobKinds.RefusedRequests, jobs, time);
    private readonly RepeatedFailures _empty = new(JobKinds.EmptyLookups, jobs, time);

    /// <param name="route">The path of the route.</param>
    /// <param name="argument">What follows that in the request's path.</param>
    /// <param name="client">Empty for a Unix socket.</param>
    public void Count(string method, string route, string argument, string query, string client, ApiResponse response)
    {
        if (response.Status == 200)
        {
            if (route is "/v1/health/service/" or "/v1/catalog/service/" && IsEmptyList(response) && _empty.TryAdmit()
                && !IsReadinessProbe(query))
            {
                string error = $"{route}{argument} from {NameOf(client)}: no instance matches the request and is visible to its token";
                _empty.Note(argument, request: error, error);
            }
        }
        else if (IsRefusal(method, response) && _refused.TryAdmit() && !IsProbe(method, route))
        {
            string subject = $"{method} {route} from {NameOf(client)}";
            string error = ErrorOf(response);

            // A program that lacks one permission may be denied many names.
            _refused.Note(subject, request: $"{subject} {error.Split(" on \"", 2)[0]}", error);
        }
    }

    private static string NameOf(string client) => client.Length > 0 ? client : "a Unix socket";

    private static bool IsEmptyList(ApiResponse response) =>
        response.TryGetBody("[]\n"u8.Length, out ReadOnlyMemory<byte> body) && body.Span.StartsWith("[]"u8);

    /// <summary>Limits and outages have jobs of their own. Status 404 is normal for a read of a key, but not for a write.</summary>
    private static bool IsRefusal(string method, ApiResponse response) => response.Status switch
    {
        400 or 403 or 413 => true,
        404 => method == "PUT",
        _ => response.Code is RefusalCode.UnknownDatacenter or RefusalCode.UnknownService,
    };

    private static bool IsProbe(string method, string route) =>
        method == "GET" && Array.Exists(_probedRoutes, prefix => route.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>It has no token, and looks only at the status.</summary>
    private static bool IsReadinessProbe(string query) => ApiQuery.Parse(query)?.Has("ready") == true;

    /// <summary>The texts of the statuses 400 and 404 may quote the request's body, or the ID of a session.</summary>
    private static string ErrorOf(ApiResponse response)
    {
        string status = string.Create(CultureInfo.InvariantCulture, $"status {response.Status}");
        return response.Status switch
        {
            400 => $"{status}: the request is not valid",
            404 => $"{status}: what the request names does not exist",
            _ when response.TryGetBody(TextBytesMax, out ReadOnlyMemory<byte> body) => $"{status}: {Encoding.UTF8.GetString(body.Span)}",
            _ => status,
        };
    }
}
