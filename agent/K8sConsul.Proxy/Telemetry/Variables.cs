using System.Globalization;
using System.Net;
using System.Text.RegularExpressions;
using K8sConsul.Proxy.Messages;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Envoy's command operators, such as <c>%REQ(User-Agent)%</c>. Access logs and header modifiers have the same ones.</summary>
internal static partial class Variables
{
    private static readonly Lazy<string> _hostName = new(Dns.GetHostName);

    /// <summary>Matches all that has the form of a variable, known or not.</summary>
    [GeneratedRegex(@"%(?<name>[A-Z_]+)(\((?<argument>[^)]{0,256})\))?%", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    public static partial Regex Pattern();

    /// <param name="match">Of <see cref="Pattern"/>.</param>
    /// <returns>Null for an unknown variable. The function returns null for a record that lacks the value.</returns>
    public static Func<AccessRecord, object?>? Find(Match match) => Field(match.Groups["name"].Value, match.Groups["argument"].Value);

    private static Func<AccessRecord, object?>? Field(string name, string argument) => (name, argument) switch
    {
        ("START_TIME", "") => record => record.Start.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
        ("DURATION", "") => record => (long)record.Duration.TotalMilliseconds,
        ("DIRECTION", "") => record => record.Traffic?.Direction,
        ("SOURCE", "") => record => record.Traffic?.Source,
        ("UPSTREAM_CLUSTER", "") => record => record.Traffic?.Destination,
        ("UPSTREAM_HOST" or "UPSTREAM_REMOTE_ADDRESS", "") => record => record.Upstream,
        ("DOWNSTREAM_REMOTE_ADDRESS", "") => record => record.Remote,
        ("DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT", "") => record => record.Remote?.Address,
        ("DOWNSTREAM_REMOTE_PORT", "") => record => record.Remote?.Port,
        ("DOWNSTREAM_DIRECT_REMOTE_ADDRESS", "") => record => record.Connection?.DirectRemote,
        ("DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT", "") => record => record.Connection?.DirectRemote?.Address,
        ("DOWNSTREAM_DIRECT_REMOTE_PORT", "") => record => record.Connection?.DirectRemote?.Port,
        ("DOWNSTREAM_LOCAL_ADDRESS", "") => record => record.Connection?.Local,
        ("DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT", "") => record => record.Connection?.Local?.Address,
        ("DOWNSTREAM_LOCAL_PORT", "") => record => record.Connection?.Local?.Port,
        ("REQUESTED_SERVER_NAME", "") => record => record.Connection?.ServerName,
        ("HOSTNAME", "") => _ => _hostName.Value,
        ("PROTOCOL", "") => record => ProtocolOf(record.Request),
        ("PATH", "NQ") => record => ViewOf(record)?.Path.ToString(),
        ("RESPONSE_CODE", "") => record => record.Status,
        ("GRPC_STATUS_NUMBER", "") => record => record.GrpcStatus,
        ("RESPONSE_FLAGS", "") => record => record.Flag.ToCode(),
        ("RESPONSE_CODE_DETAILS", "") => record => record.Details,
        ("CAUSE", "") => record => record.Cause,
        ("LISTENER_NAME", "") => record => record.Listener,
        ("ROUTE_NAME", "") => record => record.Route,
        ("RULE_INDEX", "") => record => record.Rule,
        ("UPSTREAM_REQUEST_ATTEMPT_COUNT", "") => record => record.Attempts,
        ("BYTES_RECEIVED", "") => record => record.Received,
        ("BYTES_SENT", "") => record => record.Sent,
        ("REQ", not "") => record => FirstOf(argument, header => ViewOf(record)?.Header(header)),
        ("RESP", not "") => record => FirstOf(argument, header => record.Response?.Headers.Text(header)),
        _ => null,
    };

    private static RequestView? ViewOf(AccessRecord record) => record.Request is { } request ? new RequestView(request) : null;

    private static string? ProtocolOf(MessageHead? request) => request?.Version switch
    {
        MessageVersion.Http10 => "HTTP/1.0",
        MessageVersion.Http11 => "HTTP/1.1",
        MessageVersion.Http2 => "HTTP/2",
        _ => null,
    };

    private static string? FirstOf(string headers, Func<string, string?> find) =>
        headers.Split('?').Select(find).FirstOrDefault(static value => value is not null);
}
