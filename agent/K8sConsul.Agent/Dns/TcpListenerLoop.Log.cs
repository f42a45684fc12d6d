using K8sConsul.Logging;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Dns;

internal sealed partial class TcpListenerLoop
{
    [LoggerMessage(LogEvents.DnsConnectionLimitExceeded, LogLevel.Warning, "closed a new connection, too many are open: limit={Limit}")]
    private static partial void LogTooManyConnections(ILogger logger, int limit);

    [LoggerMessage(8633, LogLevel.Trace, "connection ended: reason=\"{Reason}\"")]
    private static partial void LogConnectionEnded(ILogger logger, string reason);

    [LoggerMessage(LogEvents.DnsTcpLookupFailed, LogLevel.Error, "look-up failed unexpectedly")]
    private static partial void LogConnectionFailed(ILogger logger, Exception failure);
}
