using System.Net;
using K8sConsul.Agent.Audit;
using K8sConsul.Api;
using Microsoft.AspNetCore.Http.Features;

namespace K8sConsul.Agent.Http;

/// <summary>Enters HTTP requests into the audit log before anything can refuse them, so that malformed ones are logged too.</summary>
internal static class HttpAudit
{
    /// <summary>The entry also becomes a feature of the request.</summary>
    /// <param name="target">As the client has sent it.</param>
    /// <returns>Null if the request is excluded.</returns>
    public static AuditEntry? Begin(AuditLog log, IFeatureCollection context, (string Path, string Query) target, string defaultToken)
    {
        var request = context.GetRequiredFeature<IHttpRequestFeature>();
        string path = PercentCoding.Decode(target.Path, plusIsSpace: false) ?? target.Path;
        AuditEntry? entry = log.Begin(request.Method, path, Describe);
        context.Set(entry);
        return entry;

        (AuditedRequest, string) Describe()
        {
            ApiQuery query = ApiQuery.Parse(target.Query) ?? ApiQuery.Empty;
            string loggedQuery = LoggedUrl.OfQuery(path, query);
            var described = new AuditedRequest(request.Method, LoggedUrl.OfPath(path), loggedQuery, RemoteAddress(context))
            {
                UserAgent = request.Headers.UserAgent.ToString(),
                Host = request.Headers.Host.ToString(),
            };
            string presented = RequestReader.Token(query, request, fallback: string.Empty);
            return (described, presented.Length > 0 ? presented : defaultToken);
        }
    }

    public static void Complete(AuditEntry entry, IHttpResponseFeature response, bool isAborted) =>
        entry.Complete(isAborted && !response.HasStarted ? AuditOutcome.NoStatus : response.StatusCode, isAborted);

    /// <returns>Empty for a Unix socket.</returns>
    private static string RemoteAddress(IFeatureCollection context) =>
        context.Get<IHttpConnectionFeature>() is { RemoteIpAddress: { } address } connection
            ? new IPEndPoint(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address, connection.RemotePort).ToString()
            : string.Empty;
}
