using System.Globalization;
using K8sConsul.Agent.Configuration;
using K8sConsul.Api;
using K8sConsul.Go;

namespace K8sConsul.Agent.Proxies;

/// <summary>Shared by the blocking reads that the agent answers itself.</summary>
internal static class LongPoll
{
    /// <summary>The request's <c>?wait</c>, between zero and <c>max_query_time</c>.</summary>
    public static TimeSpan WaitOf(ApiRequest request, QueryConfig limits) =>
        request.Query["wait"] is not { Length: > 0 } text ? limits.DefaultQueryTime
        : GoDuration.TryParse(text, out GoDuration given, out _)
            ? TimeSpan.FromTicks(Math.Max(Math.Min(given.Nanoseconds / TimeSpan.NanosecondsPerTick, limits.MaxQueryTime.Ticks), 0))
        : throw ApiRefusedException.BadRequest("Invalid wait time");

    /// <returns>0 if the response has none.</returns>
    public static ulong IndexOf(ApiResponse response) => ulong.Parse(
        response.Headers.FirstOrDefault(static header => header.Key == "X-Consul-Index").Value ?? "0", CultureInfo.InvariantCulture);
}
