using System.Net;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Proxy.Telemetry;

internal static partial class ProxyLog
{
    [LoggerMessage(9800, LogLevel.Information, "Proxy loaded config and ready to serve")]
    public static partial void Ready(this ILogger logger);

    [LoggerMessage(9801, LogLevel.Information, "Shutting down")]
    public static partial void ShuttingDown(this ILogger logger);

    [LoggerMessage(9802, LogLevel.Information, "Listening: address={Address}")]
    public static partial void Listening(this ILogger logger, EndPoint address);

    [LoggerMessage(9803, LogLevel.Error, "Cannot listen, retrying: error={Error}")]
    public static partial void ListenFailed(this ILogger logger, string error);

    [LoggerMessage(9805, LogLevel.Warning, "Configuration: service={Service} warning={Warning}")]
    public static partial void ConfigWarning(this ILogger logger, string service, string warning);

    [LoggerMessage(9806, LogLevel.Information, "Certificates loaded: service={Service} serial={Serial} expires={Expires} roots={Roots}")]
    public static partial void CertificatesLoaded(this ILogger logger, string service, string serial, string expires, int roots);

    [LoggerMessage(9807, LogLevel.Information, "Logged in: method={Method} accessor={Accessor}")]
    public static partial void LoggedIn(this ILogger logger, string method, string? accessor);

    [LoggerMessage(9808, LogLevel.Warning, "Call to the agent failed: call={Call} error={Error}")]
    public static partial void AgentCallFailed(this ILogger logger, string call, string error);

    [LoggerMessage(9809, LogLevel.Information, "Call to the agent works again: call={Call}")]
    public static partial void AgentCallRecovered(this ILogger logger, string call);

    [LoggerMessage(9810, LogLevel.Warning, "Denied: source={Source} destination={Destination} request={Request} rule={Rule}")]
    public static partial void Denied(this ILogger logger, string source, string destination, string request, string rule);

    [LoggerMessage(9811, LogLevel.Warning, "Connection refused: proxy={Proxy} remote={Remote} reason={Reason}")]
    public static partial void Refused(this ILogger logger, string proxy, EndPoint? remote, string reason);

    [LoggerMessage(
        9813, LogLevel.Warning, "Call failed: proxy={Proxy} direction={Direction} service={Service} cause={Cause} error={Error}")]
    public static partial void CallFailed(this ILogger logger, string proxy, string direction, string service, string cause, string error);

    [LoggerMessage(9814, LogLevel.Debug, "Connection lost: error={Error}")]
    public static partial void ConnectionLost(this ILogger logger, string error);

    [LoggerMessage(9815, LogLevel.Warning, "Instance ejected: service={Service} address={Address} seconds={Seconds} last_error={Error}")]
    public static partial void Ejected(this ILogger logger, string service, EndPoint address, double seconds, string error);

    [LoggerMessage(
        9896, LogLevel.Warning, "Instance fails, but no more can be ejected: service={Service} address={Address} last_error={Error}")]
    public static partial void Retained(this ILogger logger, string service, EndPoint address, string error);

    [LoggerMessage(9897, LogLevel.Information, "Instance returned: service={Service} address={Address} reason={Reason}")]
    public static partial void Returned(this ILogger logger, string service, EndPoint address, string reason);

    [LoggerMessage(9816, LogLevel.Error, "Cannot write the access log: error={Error}")]
    public static partial void AccessLogFailed(this ILogger logger, string error);

    [LoggerMessage(9817, LogLevel.Warning, "Cannot read the application's metrics: error={Error}")]
    public static partial void MergeFailed(this ILogger logger, string error);

    [LoggerMessage(9818, LogLevel.Error, "Internal error: error={Error}")]
    public static partial void InternalError(this ILogger logger, string error);

    [LoggerMessage(9819, LogLevel.Warning, "The drain timeout has passed, closing connections: count={Count}")]
    public static partial void DrainTimedOut(this ILogger logger, int count);
}
